/** Adds what the summaries of a cluster know to a lock that has just been read. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { groupBy } from '../../../base/domain/group-by.ts';
import { known, partial, type Known } from '../../../base/domain/known.ts';
import type { LockNote, LockSnapshot } from '../../../locks/model/lock.ts';
import type {
  GrantInRecording,
  LockInRecording,
  OwnerInRecording,
  RecordedRenewals,
} from '../../../locks/model/recorded.ts';
import { withoutIds } from '../../watch/lock-groups.ts';
import type { ReadTime } from '../../../locks/model/renewal.ts';
import { earlierHoldsOf, type EndedHolds, type ReleaseMoment } from './earlier-holds.ts';
import {
  continued,
  holdsIn,
  looksAlike,
  sameOwnerAcross,
  type SummarizedHold,
  type Renewals,
} from './holds.ts';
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

  describe(
    lock: LockSnapshot,
    read: ReadTime,
  ): Pick<LockSnapshot, 'heldForMs' | 'recorded' | 'notes'> {
    const { grant, sameOwner } = this.#holdOf(lock, read);
    // Two recorders may have seen the same holds, so their counts are not added.
    const [earlier] = this.#summaries
      .flatMap((one) => earlierHoldsOf(lock.ref.name, one.earlier, this.#forced) ?? [])
      .sort((a, b) => b.count - a.count);
    const heldForMs = better(lock.heldForMs, grant?.heldForMs);
    // The record itself, or another recorder, may know when the grant began.
    if (sameOwner === undefined || heldForMs.kind === 'known')
      return { heldForMs, recorded: { grant, earlier }, notes: lock.notes };
    const notes = [...lock.notes, gapNote(sameOwner)];
    return { heldForMs, recorded: { grant, earlier, sameOwner }, notes };
  }

  /** Of several holders, describes the selected one, or else the oldest. */
  #holdOf(lock: LockSnapshot, read: ReadTime): Omit<LockInRecording, 'earlier'> {
    const { name, holder } = lock.ref;
    const present = holdsIn(lock, read, false).filter(
      ({ owner }) => holder === undefined || owner === shortKey(holder),
    );
    const matches = this.#summaries.flatMap(({ holds, maxAgeMs }) =>
      (holds.get(shortKey(name)) ?? []).flatMap((before) =>
        present
          .filter((now) => looksAlike(before, now))
          .map((now) => {
            const hold = continued(before, now, maxAgeMs);
            return { hold, owner: hold ? hold.sameOwner : sameOwnerAcross(before, now) };
          }),
      ),
    );
    const oldest = oldestOf(matches.map(({ hold }) => hold));
    const owner = oldestOf(matches.map((match) => match.owner));
    // The silence of one holder says nothing about the others.
    const renewals = present.length === 1 ? oldest?.renewals : undefined;
    const grant = oldest && grantOf({ ...oldest, renewals }, read.toMs);
    if (owner === undefined || owner.sinceMs >= (oldest?.sinceMs ?? Infinity)) return { grant };
    const { sinceMs, unobservedMs } = owner;
    const since = new Date(sinceMs).toISOString();
    return { grant, sameOwner: { since, forMs: Math.max(0, read.toMs - sinceMs), unobservedMs } };
  }
}

function oldestOf<T extends { readonly sinceMs: number }>(
  items: readonly (T | undefined)[],
): T | undefined {
  return items.filter((one) => one !== undefined).sort((a, b) => a.sinceMs - b.sinceMs)[0];
}

function gapNote({ since, unobservedMs }: OwnerInRecording): LockNote {
  return {
    code: 'recording-gap',
    severity: 'info',
    text: `same owner since ${since}, but it may have locked again during a gap of ${formatDuration(unobservedMs)} in the recording`,
  };
}

function grantOf(hold: SummarizedHold, nowMs: number): GrantInRecording {
  const { sinceMs, sawStart, renewals, silentMs, waiters = [] } = hold;
  const heldMs = Math.max(0, nowMs - sinceMs);
  const waitMs = Math.max(0, ...waiters.map(([, waitingSinceMs]) => nowMs - waitingSinceMs));
  const start = hold.sameOwner === undefined ? 'first recorded at' : 'without a gap since';
  return {
    heldForMs: sawStart
      ? known(heldMs)
      : partial(heldMs, `${start} ${new Date(sinceMs).toISOString()}`),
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
