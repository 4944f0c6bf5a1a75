/**
 * No release removes another holder's record. The release's reply is not evidence. A violation
 * requires that the record disappeared during its hold: an observer saw it gone, the service
 * reported an early removal, or (without observations) a third party was granted the lock. If a
 * fault or a forced release can explain the loss, the verdict is inconclusive.
 */
import type { ClockSkew } from '../../locks/history/model/clock-skew.ts';
import { traitsOf } from '../../chaos/fault-table/table.ts';
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import type { Checker } from './checker.ts';
import { count, perLock, type Findings } from './conclude.ts';
import type {
  HistoryGrant,
  HistoryIndex,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';
import { exclusiveHolds } from '../../locks/history/model/holds.ts';
import type { IntervalList } from '../../locks/history/model/interval-list.ts';
import { grantName, lastSeq } from '../../locks/history/model/witness.ts';

/** Evidence that a victim's record was gone by `atNs`. */
interface Loss {
  readonly atNs: number;
  readonly seq: number;
  readonly how: string;
}

export const noForeignRelease: Checker = {
  name: 'no-foreign-release',
  title: "no release deletes another holder's lock",
  allowsForSkew: true,
  check: (history, spec) => perLock(history, spec, (lock) => judge(history, lock)),
};

function judge(history: HistoryIndex, lock: IndexedLock): Findings {
  const reader = new SightingsReader(lock);
  const releases = foreignReleases(lock, () => unexplainedLosses(history, lock, reader));
  const exercised = new Set(releases.map(({ release }) => release)).size;
  let violation: Findings['violation'];
  let doubt: string | undefined;
  for (const { release, victim } of releases) {
    const seen = reader.of(victim);
    const loss = lossOf(victim, release, lock, seen.loss);
    const pair = `${release.invoke.worker}'s release while ${grantName(victim)} held the lock`;
    if (loss === undefined || isOwnDoing(victim, release, loss)) {
      if (!survived(victim, release, lock, seen)) {
        doubt ??= `the lock was not read from the server after ${pair}`;
      }
      continue;
    }
    const excuse = explanation(history, victim, loss, seen);
    if (excuse !== undefined) doubt ??= `after ${pair}, ${loss.how}, but ${excuse} may explain it`;
    else if (release.outcome !== 'ok') {
      doubt ??= `possible violation: ${pair} ended ${release.outcome}, and ${loss.how}`;
    } else if (exceedsSkew(victim, release, loss, history.skew)) {
      violation ??= {
        witness: [lastSeq(victim.proof), lastSeq(release), loss.seq],
        note: `${pair} was accepted, and ${loss.how}`,
      };
    }
  }
  return {
    violation,
    doubt,
    onlyUnobserved: !releases.some(({ release, victim }) => isSuspect(release, victim, lock)),
    exercised,
    held: `${count(exercised, 'release')} by a non-holder, and the holder kept the lock`,
    idle: 'no worker released the lock while another held it',
  };
}

/** Whether the grant, the release, the loss and the end of the hold have this order under any skew. */
function exceedsSkew(
  victim: HistoryGrant,
  release: Operation,
  loss: Loss,
  skew: ClockSkew,
): boolean {
  if (skew.boundNs === 0) return true;
  const [victimSeq, releaseSeq] = [victim.proof.invoke.seq, release.invoke.seq];
  return (
    victim.grantedNs + skew.betweenNs(victimSeq, releaseSeq) <= release.startNs &&
    release.startNs + skew.betweenNs(releaseSeq, loss.seq) <= loss.atNs &&
    loss.atNs + skew.betweenNs(loss.seq, victimSeq) < recordEndNs(victim)
  );
}

/** Whether the client events alone suggest that the release removed the victim's record. */
function isSuspect(release: Operation, victim: HistoryGrant, lock: IndexedLock): boolean {
  if (lossOf(victim, release, lock, undefined) !== undefined) return true;
  if (release.outcome === 'fail') return false;
  // A retried release is refused if the first attempt succeeded, so that refusal is not a loss.
  const lostEarly = victim.lossNs < victim.validUntilNs && victim.lossNs <= firstReleaseNs(victim);
  return lostEarly || (release.outcome === 'ok' && release.startNs > victim.grantedNs);
}

function firstReleaseNs({ release }: HistoryGrant): number {
  if (release === undefined) return Infinity;
  return release.outcome === 'unknown' ? release.startNs : release.replyNs;
}

/**
 * A plain deletion does not identify its sender. If the holder's release succeeded and the other
 * failed, a removal reported afterward is attributed to the holder.
 */
function isOwnDoing(victim: HistoryGrant, release: Operation, loss: Loss): boolean {
  const own = victim.release;
  return release.outcome === 'fail' && own?.outcome === 'ok' && loss.atNs >= own.startNs;
}

/** Pairs each release with every other grant that was definitely held when it may have arrived. */
function foreignReleases(
  lock: IndexedLock,
  readLosses: () => IntervalList<HistoryGrant>,
): readonly { readonly release: Operation; readonly victim: HistoryGrant }[] {
  const holds = lock.exclusiveHolds();
  let lost: IntervalList<HistoryGrant> | undefined;
  return lock.releases.flatMap((release) => {
    if (neverSent(release)) return [];
    const { startNs, replyNs } = release;
    const isForeign = (grant: HistoryGrant): boolean =>
      grant !== release.grant && !sameOwner(grant, release);
    const first = holds.firstMeeting(startNs, replyNs, isForeign);
    if (first === undefined) return [];
    // A release without a reply may arrive at any later time. A later hold counts if it was lost.
    const victims =
      replyNs === Infinity
        ? [
            first,
            (lost ??= readLosses()).firstMeeting(
              startNs,
              replyNs,
              (grant) => grant !== first && isForeign(grant),
            ) ?? [],
          ].flat()
        : holds.allMeeting(startNs, replyNs).filter(isForeign);
    return victims.map((victim) => ({ release, victim }));
  });
}

/** The holds whose record an observer saw disappear without a known cause. */
function unexplainedLosses(
  history: HistoryIndex,
  lock: IndexedLock,
  reader: SightingsReader,
): IntervalList<HistoryGrant> {
  return exclusiveHolds(
    lock.grants.filter((grant) => {
      const seen = reader.of(grant);
      return seen.loss !== undefined && explanation(history, grant, seen.loss, seen) === undefined;
    }),
  );
}

/** A release tests nothing if the worker had no grant or did not send the request. */
function neverSent({ complete }: Operation): boolean {
  const code = complete?.code ?? '';
  return complete?.outcome === 'fail' && (code === 'no-grant' || code === 'worker-busy');
}

function sameOwner(grant: HistoryGrant, { invoke }: Operation): boolean {
  // A worker's read lock and write lock are released independently.
  const named = invoke.owner !== undefined || invoke.mode === 'shared';
  return named && invoke.owner === grant.owner && invoke.worker === grant.worker;
}

/** The observations during one grant's hold. */
interface Sightings {
  readonly loss: Loss | undefined;
  /** When its record was last seen; -Infinity if never. */
  readonly lastSeenNs: number;
  readonly expiry: TimedEvent<'observation'> | undefined;
}

interface Fact {
  readonly fact: TimedEvent<'observation'>;
  readonly atNs: number;
}

/** Caches the facts about each victim's hold. */
class SightingsReader {
  readonly #lock: IndexedLock;
  readonly #facts: readonly Fact[];
  readonly #early: readonly Fact[];
  readonly #known = new Map<HistoryGrant, Sightings>();

  constructor(lock: IndexedLock) {
    this.#lock = lock;
    this.#facts = lock.observations
      .map((fact) => ({ fact, atNs: fact.timeNs }))
      .sort((a, b) => a.atNs - b.atNs);
    this.#early = this.#facts.filter(({ fact }) => fact.cause === 'removed-early');
  }

  of(victim: HistoryGrant): Sightings {
    const known = this.#known.get(victim) ?? this.#withReportedLater(victim, this.#read(victim));
    this.#known.set(victim, known);
    return known;
  }

  #read(victim: HistoryGrant): Sightings {
    const lookedBefore = new Set<string>();
    let seen: Sightings = { loss: undefined, lastSeenNs: -Infinity, expiry: undefined };
    const untilNs = recordEndNs(victim);
    for (let at = this.#firstAt(victim.grantedNs); at < this.#facts.length; at += 1) {
      const entry = this.#facts[at];
      if (entry === undefined || entry.atNs > untilNs) break;
      const { fact, atNs } = entry;
      const own = fact.owner !== undefined && fact.owner === victim.owner;
      if (own && fact.fact === 'expiry') seen = { ...seen, expiry: fact };
      if (own && fact.fact === 'lock-state') seen = { ...seen, lastSeenNs: atNs };
      const how = lossShownBy(fact, victim, lookedBefore);
      if (how !== undefined) seen = { ...seen, loss: seen.loss ?? { atNs, seq: fact.seq, how } };
      if (fact.fact === 'lock-state') lookedBefore.add(fact.process);
    }
    return seen;
  }

  /** Includes an early removal that was reported after the hold ended. */
  #withReportedLater(victim: HistoryGrant, seen: Sightings): Sightings {
    if (seen.loss !== undefined) return seen;
    const untilNs = recordEndNs(victim);
    const reported = this.#early.find(
      ({ fact, atNs }) =>
        atNs > untilNs && victim.owner !== undefined && fact.owner === victim.owner,
    );
    const again = this.#lock.grants.find(
      ({ index, owner }) => index > victim.index && owner === victim.owner,
    );
    // If the owner token was reused, the observation may refer to the later hold.
    if (reported === undefined || (again?.startNs ?? Infinity) < reported.atNs) return seen;
    const how = `the record of ${grantName(victim)} was removed`;
    return { ...seen, loss: { atNs: reported.atNs, seq: reported.fact.seq, how } };
  }

  #firstAt(instant: number): number {
    let low = 0;
    let high = this.#facts.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#facts[middle]?.atNs ?? Infinity) >= instant) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}

/**
 * Returns the time until which the victim's record should exist. A loss notice is itself caused by
 * the removal, so observations after it still count.
 */
function recordEndNs(victim: HistoryGrant): number {
  if (victim.endNs !== victim.lossNs) return victim.endNs;
  return Math.min(victim.release?.startNs ?? Infinity, victim.validUntilNs);
}

/** Detects a reported removal, or a record missing from an observer's second or later poll. */
function lossShownBy(
  fact: TimedEvent<'observation'>,
  victim: HistoryGrant,
  lookedBefore: ReadonlySet<string>,
): string | undefined {
  const own = fact.owner !== undefined && fact.owner === victim.owner;
  if (own && fact.fact === 'removal' && fact.cause !== 'force-released') {
    return `the record of ${grantName(victim)} was removed`;
  }
  if (fact.fact !== 'lock-state' || victim.owner === undefined) return undefined;
  const gone = fact.absent === true || (fact.owner !== undefined && !own);
  // The first poll may have been served before the grant, so only a later one proves a loss.
  return gone && lookedBefore.has(fact.process)
    ? `the record of ${grantName(victim)} disappeared`
    : undefined;
}

function lossOf(
  victim: HistoryGrant,
  release: Operation,
  lock: IndexedLock,
  observed: Loss | undefined,
): Loss | undefined {
  if (observed !== undefined && observed.atNs >= release.startNs) return observed;
  // Look for a third party's grant that was requested and returned within the victim's hold.
  const next = overlappingGrant(victim, lock);
  if (next === undefined) return undefined;
  if (next.startNs < victim.grantedNs || next.grantedNs < release.startNs) return undefined;
  return {
    atNs: next.grantedNs,
    seq: lastSeq(next.proof),
    how: `the lock was granted to ${grantName(next)} before ${grantName(victim)}'s ended`,
  };
}

/** Returns the next grant if it conflicts with the victim's and came before that hold ended. */
function overlappingGrant(victim: HistoryGrant, lock: IndexedLock): HistoryGrant | undefined {
  const next = lock.grants[victim.index + 1];
  if (next === undefined || next.grantedNs >= victim.endNs) return undefined;
  return next.worker === victim.worker && next.sharing !== undefined ? undefined : next;
}

/** Whether the victim's record was observed or renewed after the release. */
function survived(
  victim: HistoryGrant,
  release: Operation,
  lock: IndexedLock,
  seen: Sightings,
): boolean {
  // After another grant, a renewal that succeeds may have extended the other holder's record.
  const replacedNs = overlappingGrant(victim, lock)?.grantedNs ?? Infinity;
  const renewedNs =
    victim.renewals.findLast(({ startNs }) => startNs < replacedNs)?.startNs ?? -Infinity;
  const lastNs = Math.max(renewedNs, seen.lastSeenNs);
  if (lastNs >= release.replyNs) return true;
  // A release without a reply may arrive at any time, but the holder's own release succeeded.
  return (
    release.outcome === 'unknown' && lastNs >= release.startNs && victim.release?.outcome === 'ok'
  );
}

function explanation(
  history: HistoryIndex,
  victim: HistoryGrant,
  loss: Loss,
  seen: Sightings,
): string | undefined {
  if (victim.endedBy !== undefined) return `its end by ${victim.endedBy.cause ?? 'the service'}`;
  if (seen.expiry !== undefined) return 'an expiry';
  const fault = history.faults.find(
    (one) =>
      one.phase === 'begin' &&
      traitsOf(one.fault).mayEndLock &&
      one.timeNs <= loss.atNs &&
      (endOf(history, one.faultId) ?? Infinity) >= victim.grantedNs,
  );
  return fault && `the fault ${fault.fault}`;
}

function endOf(history: HistoryIndex, faultId: string): number | undefined {
  const end = history.faults.find((one) => one.phase === 'end' && one.faultId === faultId);
  return end?.timeNs;
}
