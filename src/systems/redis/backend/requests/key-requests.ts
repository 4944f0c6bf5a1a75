/** Turns the counts of one key into its clients, and decides whether clients want an unlisted key. Pure. */
import { groupBy } from '../../../../base/domain/group-by.ts';
import { parseText, type Text } from '../../../../base/domain/text.ts';
import { namesData } from '../../../../locks/conventions/lock-names.ts';
import type { LockRequests, SampledClient } from '../../../../locks/model/requests.ts';
import type { KeyLog, SampledCount } from './request-log.ts';

/** A key after the sample. */
export type SampledKeyState =
  | { readonly kind: 'absent' | 'endless' }
  | { readonly kind: 'expiring'; readonly ttlMs: number; readonly deadlineMs: number };

export interface Connections {
  /** By address. A connection has a name or an empty one. */
  readonly names: ReadonlyMap<string, Text>;
  /** The addresses of those that were open before or after the sample. */
  readonly lasting: ReadonlySet<string>;
}

const sameDeadlineMs = 50;
const minAttempts = 2;
const minChecks = 3;

/** Any fencepost reads the keys too. */
export function foreignCounts(
  { counts }: KeyLog,
  connections: Connections,
): readonly SampledCount[] {
  return [...counts.values()].filter(({ address }) => !isInspector(address, connections));
}

function isInspector(address: Text, { names }: Connections): boolean {
  return /^fencepost-\d+$/.test(names.get(address) ?? '');
}

/** @param state undefined if it was not read */
export function requestsOf(
  log: KeyLog,
  state: SampledKeyState | undefined,
  connections: Connections,
  sampledMs: number,
): LockRequests {
  const counts = withoutGrant(foreignCounts(log, connections), log, state);
  const acting = new Set(counts.filter(({ role }) => role !== 'reads').map((one) => one.address));
  const telling = counts.filter(({ role, address }) => role !== 'reads' || !acting.has(address));
  const takers = [...log.takers].filter((address) => !isInspector(address, connections));
  return {
    sampledMs,
    clients: clientsOf(telling, connections),
    takers: takers.length === 0 ? undefined : takers,
  };
}

/** Leaves out the conditional write that created the key, or may have. */
function withoutGrant(
  counts: readonly SampledCount[],
  { takers }: KeyLog,
  state: SampledKeyState | undefined,
): readonly SampledCount[] {
  const creates = counts.filter(({ isCreate }) => isCreate);
  if (state?.kind === 'absent') return counts.filter(({ isCreate }) => !isCreate);
  const deadlineMs = state?.kind === 'expiring' ? state.deadlineMs : undefined;
  const winner = creates.find(
    ({ impliedDeadlineMs }) =>
      Math.abs((impliedDeadlineMs ?? NaN) - (deadlineMs ?? NaN)) < sameDeadlineMs,
  );
  // The deadline shows that a single attempt has failed, unless the key was renewed since.
  const [only] = creates;
  const showsFailure =
    state !== undefined &&
    only?.impliedDeadlineMs !== undefined &&
    counts.every(({ role }) => role !== 'renews');
  const isOpen = total(creates) === 1 && takers.size === 0 && !showsFailure;
  const granted = winner ?? (isOpen ? only : undefined);
  return counts.filter((one) => one !== granted);
}

function total(counts: readonly Pick<SampledCount, 'count'>[]): number {
  return counts.reduce((sum, { count }) => sum + count, 0);
}

/** A script that connects for each attempt is one client. */
function clientsOf(
  counts: readonly SampledCount[],
  { names, lasting }: Connections,
): SampledClient[] {
  const clientOf = ({ address }: SampledCount): Text =>
    lasting.has(address) ? address : parseText(address.replace(/:\d+$/, ''));
  return [...groupBy(counts, (one) => `${one.role} ${clientOf(one)}`).values()]
    .flatMap((group) => {
      const [first] = group;
      if (first === undefined) return [];
      const name = names.get(first.address);
      return {
        address: group.length > 1 ? clientOf(first) : first.address,
        name: name === '' ? undefined : name,
        connections: group.length > 1 ? group.length : undefined,
        role: first.role,
        command: first.command,
        count: total(group),
        resetsTtl: group.some(({ resetsTtl }) => resetsTtl) || undefined,
      };
    })
    .sort((a, b) => b.count - a.count);
}

/**
 * How strongly the counts suggest that the key blocks its clients. 0 if they do not.
 * A key that clients write to is a counter or a cache entry, which they initialize with SETNX.
 */
export function demandScore(key: Text, counts: readonly SampledCount[]): number {
  if (counts.some(({ role }) => role === 'writes')) return 0;
  const attempts = total(counts.filter(({ role }) => role === 'attempts'));
  if (attempts >= minAttempts) return 1 + attempts;
  const checks = total(counts.filter(({ isCheck }) => isCheck));
  // The name of a session or a token can be a credential.
  return checks >= minChecks && !namesData(key) ? 1 - 1 / checks : 0;
}

/** A key that expires sooner blocks nobody for long, and its attempts may have succeeded. */
export function outlastsSample(
  state: SampledKeyState | undefined,
  { clients, sampledMs }: LockRequests,
): boolean {
  if (state?.kind !== 'expiring') return state?.kind === 'endless';
  return state.ttlMs > sampledMs || clients.some((one) => one.role === 'renews' || one.resetsTtl);
}
