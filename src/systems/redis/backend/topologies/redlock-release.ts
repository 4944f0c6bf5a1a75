/**
 * Releases a grant with a separate compare-and-delete on each Redlock server, so it is not atomic.
 * The release succeeds when a majority is known to lack the grant. Failures and unknown outcomes
 * are reported per server.
 */
import { expectedError } from '../../../../base/domain/errors.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import type {
  ReleaseOptions,
  ReleasePreview,
  ReleaseResult,
  Preflight,
} from '../../../../locks/model/release.ts';
import { parseText, stringToText } from '../../../../base/domain/text.ts';
import {
  refusedRelease,
  unknownRelease,
  noRequestSent,
} from '../../../../locks/release-results.ts';
import { previewRelease } from '../release/preview.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import { readRedlockIdentity, type RedlockIdentity } from './redlock-view.ts';
import { majorityOf } from './redlock-votes.ts';

/** The release result of one server. */
export interface NodeOutcome {
  readonly endpoint: string;
  /** `lacks`: the server did not have the grant. */
  readonly result: ReleaseResult | { readonly outcome: 'lacks' };
  /** The record changed, but its owner did not: for example, the hold count rose. */
  readonly sameOwner?: boolean;
}

/** Narrows a Redlock snapshot to one server's grant. */
export function grantOn(
  seen: LockSnapshot,
  grant: RedlockIdentity['grants'][number],
): LockSnapshot {
  const { endpoint, expect, record } = grant;
  const { role } = seen.server;
  return { ...seen, identity: { expect, record }, server: { endpoint, role } };
}

/** The snapshot of the first server's grant. Empty if there is no grant. */
export function firstGrant(seen: LockSnapshot): readonly LockSnapshot[] {
  if (seen.identity === undefined) return [];
  const [first] = readRedlockIdentity(seen.identity.record).grants;
  return first === undefined ? [] : [grantOn(seen, first)];
}

export function previewRedlock(
  conventions: RedisConventions,
  seen: LockSnapshot,
  how: Pick<ReleaseOptions, 'hold' | 'endSession'>,
): ReleasePreview {
  const [first] = firstGrant(seen);
  if (seen.identity === undefined || first === undefined)
    return previewRelease(conventions, seen, how);
  const { nodes, grants } = readRedlockIdentity(seen.identity.record);
  const plan = previewRelease(conventions, first, { endSession: how.endSession === true });
  const refused = how.hold === undefined ? undefined : noHold;
  return {
    ...plan,
    deletes: grants.flatMap((grant) =>
      previewRelease(conventions, grantOn(seen, grant), {}).deletes.map((one) => ({
        ...one,
        record: parseText(`${one.record} on ${grant.endpoint}`),
      })),
    ),
    atomicity: `on each of the ${nodes} servers, but not across them; the lock is released once it is absent from ${majorityOf(nodes)}`,
    possible: plan.possible.can && refused !== undefined ? refused : plan.possible,
  };
}

const noHold = {
  can: false,
  reason: '--hold cannot replace a lock atomically on several servers',
  remedy: 'remove --hold',
} as const;

/** Combines the per-server outcomes. Pure. */
export function joinReleaseOutcomes(
  { nodes, grants }: RedlockIdentity,
  outcomes: readonly NodeOutcome[],
): ReleaseResult {
  const majority = majorityOf(nodes);
  const results = outcomes.map(({ result }) => result);
  const reply = outcomes.map(lineOf).join('; ');
  const base = { reply: stringToText(reply), fenceRaisedTo: highestFence(results) };
  const lacking = outcomes.filter(lacks).length;
  const planned = outcomes.filter(({ endpoint }) =>
    grants.some((one) => one.endpoint === endpoint),
  );
  // An owner without a majority is released only when all its copies are gone.
  const ended = lacking >= majority && (grants.length >= majority || planned.every(lacks));
  const released = results.find((one) => one.outcome === 'released');
  if (released !== undefined && ended)
    return { ...base, outcome: 'released', woken: released.woken };
  if (released === undefined && planned.every(({ result }) => result.outcome !== 'unknown')) {
    const unchanged =
      results.find((one) => one.outcome === 'refused') ??
      results.find((one) => one.outcome === 'changed-hands');
    if (unchanged !== undefined) return { ...unchanged, ...base };
    if (ended) return { ...base, outcome: 'already-gone' };
  }
  const problem =
    lacking >= majority
      ? 'the lock key may remain on some servers'
      : `the lock is confirmed absent on only ${lacking} of ${nodes} servers; a release requires ${majority}`;
  return { ...base, outcome: 'unknown', reason: `${problem}: ${reply}` };
}

/** A server where nothing was deleted, because its copy changed or the plan had none (no `result`). */
export function untouched(
  endpoint: string,
  result: ReleaseResult | undefined,
  sameOwner: boolean,
): NodeOutcome {
  if (result !== undefined) return { endpoint, result, sameOwner };
  if (!sameOwner) return { endpoint, result: { outcome: 'lacks' } };
  return {
    endpoint,
    result: refusedRelease(
      'this server has a copy of the lock that was not in the release plan',
      'run the command again',
    ),
  };
}

/** A server that would refuse can be overridden if the others suffice to end the majority. */
export function joinPreflights(nodes: number, checks: readonly Preflight[]): Preflight {
  const failing = checks
    .filter((one) => one.result !== 'ok')
    .map((one) => ({ ...one, atomicity: undefined }));
  const denied = failing.filter(({ result }) => result === 'denied');
  const [first] = denied;
  if (first === undefined)
    return failing.find(({ result }) => result === 'incomplete') ?? failing[0] ?? { result: 'ok' };
  const enough = Math.min(checks.length, nodes - denied.length) >= majorityOf(nodes);
  return enough ? { ...first, result: 'incomplete' } : first;
}

function highestFence(results: readonly NodeOutcome['result'][]): bigint | undefined {
  let highest: bigint | undefined;
  for (const result of results) {
    const raised = result.outcome === 'lacks' ? undefined : result.fenceRaisedTo;
    if (raised !== undefined && (highest === undefined || raised > highest)) highest = raised;
  }
  return highest;
}

/** Whether the server is known not to have the grant. */
function lacks({ result: { outcome }, sameOwner = false }: NodeOutcome): boolean {
  return !sameOwner && ['lacks', 'released', 'already-gone', 'changed-hands'].includes(outcome);
}

function lineOf({ endpoint, result }: NodeOutcome): string {
  switch (result.outcome) {
    case 'lacks':
      return `${endpoint}: did not have the lock`;
    case 'refused':
    case 'unknown':
      return `${endpoint}: ${result.outcome}, ${result.reason}`;
    case 'changed-hands':
      return `${endpoint}: changed hands, ${result.now}`;
    case 'released':
    case 'already-gone':
    case 'foreign-removed':
      return `${endpoint}: ${result.outcome.replace('-', ' ')}`;
  }
}

/** The outcome for an unreachable server: nothing was sent, and its state is unknown. */
export function unreached(endpoint: string, error: unknown): NodeOutcome {
  return { endpoint, result: unknownRelease(expectedError(error).message, noRequestSent) };
}
