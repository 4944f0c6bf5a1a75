/** Adds to each grant its duration, and compares its token with the previous one. */
import { known, partial, unknown, valueOf, type Known } from '../../domain/known.ts';
import type { FenceRecord, FencingToken } from '../../domain/lock/fence.ts';
import { timesOf, type JoinedGrant } from '../../domain/lock/lock-history.ts';
import type { RecordedAnomaly } from '../recordings/recorded-holds.ts';
import { missedSentence } from '../watch/change-words.ts';
import type { ReleasedGrant } from './forced-releases.ts';

interface JoinFacts {
  /** Whether the tokens come from a counter, which rises by one with each grant. */
  readonly hasCounter: boolean;
  readonly anomalies: readonly RecordedAnomaly[];
  readonly nowMs: number;
}

export function joinedGrants(
  records: readonly ReleasedGrant[],
  facts: JoinFacts,
): readonly JoinedGrant[] {
  const recordedFalls = new Map(
    facts.anomalies
      .filter(({ kind }) => kind === 'fence-fell')
      .map((one) => [one.at, one.oldFence]),
  );
  let previous: FenceRecord | undefined;
  return records.map((record) => {
    const step = facts.hasCounter ? stepFrom(previous, record) : {};
    if (record.fence.kind === 'token') previous = record;
    // The recording has already flagged the decreases that it saw.
    const recordedFall = recordedFalls.get(record.seen?.at ?? '');
    const added = recordedFall === undefined && step.flag !== undefined ? [step.flag] : [];
    const flags = [...(record.flags ?? []), ...added];
    return {
      ...record,
      heldForMs: heldFor(record, facts.nowMs),
      fellFrom: recordedFall ?? step.fellFrom,
      ...(flags.length > 0 && { flags }),
    };
  });
}

function stepFrom(
  previous: FenceRecord | undefined,
  { fence }: FenceRecord,
): { readonly flag?: string; readonly fellFrom?: FencingToken } {
  if (previous?.fence.kind !== 'token' || fence.kind !== 'token') return {};
  const [from, to] = [previous.fence.token, fence.token];
  if (to < from) return { flag: `fencing token decreased from ${from} to ${to}`, fellFrom: from };
  const tokens = to - lastIssued(from, previous) - 1n;
  return tokens > 0n ? { flag: `before this grant, ${missedSentence({ tokens })}` } : {};
}

/** A forced release raises the counter by one. */
function lastIssued(token: FencingToken, { ended }: FenceRecord): FencingToken {
  return ended.how === 'force-released' ? token + 1n : token;
}

/** Compares the counter with the newest known token. Undefined if they agree. */
export function counterSentence(
  counter: FencingToken,
  records: readonly FenceRecord[],
): string | undefined {
  const last = records.findLast(({ fence }) => fence.kind === 'token');
  const start = `the fencing counter is at ${counter}`;
  if (last?.fence.kind !== 'token') return `${start}; the holders of its tokens are not known`;
  const { token } = last.fence;
  if (counter < token) return `${start}, below the issued token ${token}: tokens will repeat`;
  if (counter <= lastIssued(token, last)) return undefined;
  return `${start}; the holders after token ${token} are not known`;
}

function heldFor(record: FenceRecord, nowMs: number): Known<number> {
  const { grantedAt, seen, ended } = record;
  if (ended.how === 'waiting') return unknown('the lock has not been granted');
  // Both times then come from the recorder's clock.
  if (seen?.afterGrant === true && seen.ended && !seen.endedInGap) {
    return known(Date.parse(seen.until) - Date.parse(seen.at));
  }
  const fromMs = Date.parse(valueOf(grantedAt) ?? seen?.at ?? '');
  if (Number.isNaN(fromMs)) return unknown('the acquisition time is not known');
  if (ended.how === 'holding') return partial(Math.max(0, nowMs - fromMs), 'still held');
  return endedAfter(record, fromMs);
}

function endedAfter(record: FenceRecord, fromMs: number): Known<number> {
  const { grantedAt, seen, ended } = record;
  const { toMs } = timesOf(record);
  if (toMs === undefined) return unknown('the time of the end is not known');
  if (seen?.endedInGap === true && toMs === Date.parse(seen.until)) {
    return unknown('the hold ended during a gap in the recording');
  }
  const ms = Math.max(0, toMs - fromMs);
  const isWhole = grantedAt.kind === 'known' && 'at' in ended;
  return isWhole ? known(ms) : partial(ms, 'the start or the end was not observed');
}
