/** Adds what the summaries of a cluster know to a lock that has just been read. */
import { groupBy } from '../../../domain/group-by.ts';
import { known, partial, type Known } from '../../../domain/known.ts';
import type { LockSnapshot } from '../../../domain/lock/lock.ts';
import type { GrantInRecording, RecordedRenewals } from '../../../domain/lock/recorded.ts';
import { withoutIds } from '../../metrics/lock-groups.ts';
import type { ReadTime } from './deadlines.ts';
import { earlierHoldsOf, type EndedHolds, type ReleaseMoment } from './earlier-holds.ts';
import { continued, holdsIn, type SummarizedHold, type Renewals } from './holds.ts';
import { shortKey } from './keys.ts';
import type { Summary } from './summary.ts';

interface Indexed {
  readonly maxAgeMs: number;
  readonly holds: ReadonlyMap<string, readonly SummarizedHold[]>;
  readonly earlier: ReadonlyMap<string, EndedHolds>;
}

export class SummaryIndex {
  readonly #summaries: readonly Indexed[];
  readonly #forced: ReadonlyMap<string, readonly ReleaseMoment[]>;

  constructor(summaries: readonly Summary[], forced: readonly ReleaseMoment[]) {
    this.#summaries = summaries.map(({ maxAgeMs, holds, earlier }) => ({
      maxAgeMs,
      holds: new Map(holds),
      earlier: new Map(earlier),
    }));
    this.#forced = groupBy(forced, ({ lock }) => withoutIds(lock));
  }

  describe(lock: LockSnapshot, read: ReadTime): Pick<LockSnapshot, 'heldForMs' | 'recorded'> {
    const grant = this.#grantOf(lock, read);
    // Two recorders may have seen the same holds, so their counts are not added.
    const [earlier] = this.#summaries
      .flatMap((one) => earlierHoldsOf(lock.ref.name, one.earlier, this.#forced) ?? [])
      .sort((a, b) => b.count - a.count);
    return { heldForMs: better(lock.heldForMs, grant?.heldForMs), recorded: { grant, earlier } };
  }

  /** Of several holders, describes the selected one, or else the oldest. */
  #grantOf(lock: LockSnapshot, read: ReadTime): GrantInRecording | undefined {
    const { name, holder } = lock.ref;
    const present = holdsIn(lock, read, false).filter(
      ({ owner }) => holder === undefined || owner === shortKey(holder),
    );
    const [oldest] = this.#summaries
      .flatMap(({ holds, maxAgeMs }) =>
        (holds.get(shortKey(name)) ?? []).flatMap((before) =>
          present.flatMap((now) => continued(before, now, maxAgeMs) ?? []),
        ),
      )
      .sort((a, b) => a.sinceMs - b.sinceMs);
    if (oldest === undefined) return undefined;
    // The silence of one holder says nothing about the others.
    return grantOf(present.length === 1 ? oldest : { ...oldest, renewals: undefined }, read.toMs);
  }
}

function grantOf(hold: SummarizedHold, nowMs: number): GrantInRecording {
  const { sinceMs, sawStart, renewals, silentMs, waiters = [] } = hold;
  const heldMs = Math.max(0, nowMs - sinceMs);
  const waitMs = Math.max(0, ...waiters.map(([, waitingSinceMs]) => nowMs - waitingSinceMs));
  return {
    heldForMs: sawStart
      ? known(heldMs)
      : partial(heldMs, `first recorded at ${new Date(sinceMs).toISOString()}`),
    renewals: renewals && renewalsOf(renewals, silentMs, nowMs),
    longestWaitMs: waitMs > 0 ? waitMs : undefined,
  };
}

function renewalsOf(renewals: Renewals, silentMs: number, nowMs: number): RecordedRenewals {
  const { count, lastMs, recentIntervalsMs: recent, longestIntervalMs: longestMs } = renewals;
  const usualMs = recent.toSorted((a, b) => a - b)[Math.floor(recent.length / 2)];
  return {
    count,
    lastAgoMs: Math.max(silentMs, nowMs - lastMs),
    intervals: usualMs === undefined ? undefined : { usualMs, longestMs },
    silentMs,
  };
}

function better(server: Known<number>, recorded: Known<number> | undefined): Known<number> {
  if (recorded === undefined || server.kind === 'known') return server;
  if (server.kind === 'unknown') return recorded;
  if (recorded.kind === 'known') return known(Math.max(recorded.value, server.value));
  return recorded.kind === 'partial' && recorded.value > server.value ? recorded : server;
}
