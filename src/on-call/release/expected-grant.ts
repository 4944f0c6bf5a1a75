/** Decides whether a lock still has the grant that the operator inspected. */
import { LockChanged, UsageError } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import { countOf, riseOf } from '../../locks/model/counter.ts';
import {
  counterChange,
  hasNewLease,
  parseExpect,
  type GrantMarks,
} from '../../locks/model/grant-marks.ts';
import type { LockDetail, LockRef } from '../../locks/model/lock.ts';
import { stringToText, type Text } from '../../base/domain/text.ts';
import type { ReleaseResult } from '../../locks/model/release.ts';
import { countRose, holderChanged } from '../../locks/release-results.ts';
import type { RecordedHold } from '../recordings/recorded-holds.ts';

export interface GrantRequest {
  readonly ref: LockRef;
  readonly expect: string | undefined;
  /** The holds of a lock in the recording, if there is one. */
  readonly recordedHolds?: ((name: Text) => Promise<readonly RecordedHold[]>) | undefined;
}

/** What has happened to a record that looks as it did when it was inspected. */
export interface GrantChange {
  /** False if the holder may only have renewed its grant. */
  readonly isLaterGrant: boolean;
  readonly text: string;
}

export function expectedMarks({ expect }: Pick<GrantRequest, 'expect'>): GrantMarks | undefined {
  return expect === undefined ? undefined : parseExpect(expect).marks;
}

/** @throws {LockChanged} `changed-hands` if the lock has a record other than the expected one */
export function requireExpected(request: GrantRequest, detail: LockDetail): void {
  const seen = detail.identity?.expect;
  if (request.expect === undefined || seen === undefined) return;
  const { identity } = parseExpect(request.expect);
  if (identity === seen) return;
  requireToken(identity, seen);
  const count = countOf(detail);
  if (count !== undefined)
    throw countChanged(request, `it is now ${count}, and callers may be incrementing it`);
  throw changed(request, `the inspected grant (${request.expect}) → ${grantWords(detail)}`);
}

/**
 * Compares the marks of `--expect`.
 * @returns why the lock may have a later grant, if it may
 * @throws {LockChanged} `changed-hands` if it has one
 */
export async function doubtAboutGrant(
  request: GrantRequest,
  detail: LockDetail,
): Promise<string | undefined> {
  const marks = expectedMarks(request);
  if (marks === undefined) return undefined;
  const change = await changeSince(marks, detail, request);
  if (change?.isLaterGrant === true) throw changed(request, change.text);
  return hasNewLease(marks, detail.identity?.marks) ? 'its expiry time has changed' : change?.text;
}

/** What the fencing counter and the recording show since `marks` were read. */
export async function changeSince(
  marks: GrantMarks,
  now: LockDetail,
  { recordedHolds }: GrantRequest,
): Promise<GrantChange | undefined> {
  const later = (why: string): GrantChange => ({
    isLaterGrant: true,
    text: `the same owner has acquired it again since it was inspected: ${why}`,
  });
  const counter = counterChange(marks, now.identity?.marks);
  if (counter !== undefined) return later(counter);
  const ends = endsSince(marks.readAtMs, now, (await recordedHolds?.(now.ref.name)) ?? []);
  const certain = ends.find(({ isCertain }) => isCertain);
  if (certain !== undefined)
    return later(`the recording shows that the inspected grant ended by ${certain.at}`);
  // A holder whose lease is not compared is known to write its record.
  return ends.length === 0 || marks.lease === undefined
    ? undefined
    : { isLaterGrant: false, text: 'the recording shows that it was written again' };
}

/** The recorded ends of this owner's holds. One that was noticed after a gap may be older. */
function endsSince(
  readAtMs: number,
  { ref, holders, recognition }: LockDetail,
  holds: readonly RecordedHold[],
): readonly { readonly at: string; readonly isCertain: boolean }[] {
  const owners =
    ref.holder === undefined ? valueOf(holders)?.map((one) => one.owner) : [ref.holder];
  return holds.flatMap(({ owner, convention, seenAt, end }) => {
    const isOwn = convention === recognition.convention && (owners?.includes(owner) ?? true);
    if (!isOwn || end === undefined || Date.parse(end.at) <= readAtMs) return [];
    const isTimed = end.afterGap !== true || Date.parse(seenAt) > readAtMs;
    return [{ at: end.at, isCertain: isTimed && end.by !== 'rewritten' }];
  });
}

const countRemedy =
  'a release requires an unchanged value; check the holder again, then release the lock between two increments, or stop its callers first';

/** Formats a change of holder: `pod-1 fence 12 (…) → pod-2 fence 13 (…)`. */
export function changeWords(before: LockDetail, after: LockDetail): string {
  return `${grantWords(before)} → ${grantWords(after)}`;
}

/** The result of a release whose record has changed since the plan. */
export function changeResult(before: LockDetail, after: LockDetail, reply: string): ReleaseResult {
  const rise = riseOf(before, after);
  return rise === undefined
    ? holderChanged(changeWords(before, after), reply)
    : countRose(`${rise.text}; the holder may be the same`, countRemedy, reply);
}

/** Formats a grant's owners, fencing token (if any) and `expect` token. */
export function grantWords(lock: LockDetail): string {
  const owners = (valueOf(lock.holders) ?? []).map(({ owner, holds }) => {
    const name = owner === '' ? 'unnamed owner' : owner;
    return holds > 1 ? `${name} (${holds} holds)` : name;
  });
  const fence = lock.fence.kind === 'token' ? ` fence ${lock.fence.token.toString()}` : '';
  const who = owners.length === 0 ? 'unknown owner' : owners.slice(0, 5).join(', ');
  const more = owners.length > 5 ? ` and ${owners.length - 5} more` : '';
  return `${who}${more}${fence} (${lock.identity?.expect ?? 'no grant'})`;
}

/** A malformed token indicates a typo, not a change of holder. */
function requireToken(given: string, seen: string): void {
  const form = (token: string): string => {
    const [kind = '', ...parts] = token.split('.');
    // The last part is a fixed-length digest.
    const digits = parts.pop()?.length ?? 0;
    return `${kind}.${parts.map((part) => (/^\d+$/.test(part) ? '#' : '?')).join('.')}.${digits}`;
  };
  if (!given.includes('@') && form(given) === form(seen)) return;
  throw new UsageError(`"${stringToText(given)}" is not a valid --expect value for this target`, {
    code: 'bad-expect',
    hint: `\`fencepost show\` prints the value for --expect; it currently begins with ${seen}`,
  });
}

/** Scripts get the same code as for a change of holder. */
export function countChanged({ ref }: GrantRequest, what: string): LockChanged {
  return new LockChanged(`"${ref.name}" no longer has the inspected value: ${what}`, {
    code: 'changed-hands',
    hint: `nothing was deleted: ${countRemedy}`,
  });
}

export function changed({ ref }: GrantRequest, what: string): LockChanged {
  return new LockChanged(`"${ref.name}" changed hands: ${what}`, {
    code: 'changed-hands',
    hint: 'nothing was deleted; check the lock with `fencepost show`',
  });
}
