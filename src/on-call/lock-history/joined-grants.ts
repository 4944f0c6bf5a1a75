/** Adds to each grant its duration, and compares its token with the previous one. */
import { known, partial, unknown, valueOf, type Known } from '../../base/domain/known.ts';
import type { FenceRecord, FencingToken, SeenGrant } from '../../locks/model/fence.ts';
import {
  timesOf,
  type JoinedGrant,
  type MissedChange,
  type Stretch,
} from '../../locks/model/lock-history.ts';
import type { RecordedAnomaly } from '../recordings/recorded-holds.ts';
import { missedSentence } from '../watch/change-words.ts';
import type { ForcedGrant } from '../release-log/forced-releases.ts';

interface JoinFacts {
  /** Whether the tokens come from a counter, which rises by one with each grant. */
  readonly hasCounter: boolean;
  /** Every grant is listed, but other locks may draw from the same tokens. */
  readonly isFromLog?: boolean;
  readonly anomalies: readonly RecordedAnomaly[];
  readonly polled: readonly Stretch[];
  readonly nowMs: number;
}

export function joinedGrants(
  records: readonly ForcedGrant[],
  facts: JoinFacts,
): readonly JoinedGrant[] {
  const recordedFalls = new Map(
    facts.anomalies
      .filter(({ kind }) => kind === 'fence-fell')
      .map((one) => [one.at, one.oldFence]),
  );
  // Each Redis database has its own lock of this name.
  const previous = new Map<number | undefined, FenceRecord>();
  return records.map((record) => {
    const step = stepFrom(previous.get(record.database), record, facts);
    if (record.fence.kind === 'token') previous.set(record.database, record);
    // The recording has already flagged the decreases that it saw.
    const recordedFall = recordedFalls.get(record.seen?.at ?? '');
    const added = recordedFall === undefined && step.flag !== undefined ? [step.flag] : [];
    const flags = [...(record.flags ?? []), ...added];
    return {
      ...record,
      heldForMs: heldFor(record, facts.nowMs),
      ...(isApproximate(record, facts.polled) && { approximate: true }),
      fellFrom: recordedFall ?? step.fellFrom,
      ...(flags.length > 0 && { flags }),
    };
  });
}

function stepFrom(
  previous: FenceRecord | undefined,
  { fence }: FenceRecord,
  { hasCounter, isFromLog = false }: JoinFacts,
): { readonly flag?: string; readonly fellFrom?: FencingToken } {
  if (!hasCounter && !isFromLog) return {};
  if (previous?.fence.kind !== 'token' || fence.kind !== 'token') return {};
  const [from, to] = [previous.fence.token, fence.token];
  if (to < from) return { flag: `fencing token decreased from ${from} to ${to}`, fellFrom: from };
  if (isFromLog) return to === from ? { flag: `fencing token ${to} repeated` } : {};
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

/** Omits the step of the counter that a forced release caused. */
export function unexplained(
  missed: readonly MissedChange[],
  records: readonly FenceRecord[],
): readonly MissedChange[] {
  const successors = records.filter((_, at) => records[at - 1]?.ended.how === 'force-released');
  const times = new Set(successors.map(({ seen }) => seen?.at));
  return missed.filter(({ at, tokens }) => tokens !== 1n || !times.has(at));
}

function isTimedByServer({ grantedAt, ended }: FenceRecord): boolean {
  return grantedAt.kind === 'known' && (ended.how === 'released' || ended.how === 'holding');
}

function isApproximate(record: FenceRecord, polled: readonly Stretch[]): boolean {
  const { seen, hasRoundedTimes } = record;
  if (hasRoundedTimes === true) return true;
  if (seen?.ended !== true || isTimedByServer(record)) return false;
  return polled.some(({ from, to }) => from <= seen.until && seen.at <= to);
}

function isSeenWhole({ afterGrant, ended, endedInGap }: SeenGrant): boolean {
  return afterGrant && ended && !endedInGap;
}

function heldFor(record: FenceRecord, nowMs: number): Known<number> {
  const { grantedAt, seen, ended } = record;
  if (ended.how === 'waiting') return unknown('the lock has not been granted');
  if (seen !== undefined && isSeenWhole(seen) && !isTimedByServer(record)) {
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
