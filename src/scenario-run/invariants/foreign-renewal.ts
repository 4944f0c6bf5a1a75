/**
 * No renewal extends or re-creates another owner's record. The evidence is a renewal accepted
 * during another's hold, a rise in another's TTL, or a record that reappears.
 */
import type { ClockSkew } from '../../locks/history/model/clock-skew.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { Checker } from './checker.ts';
import { count, perLock, type Findings } from './conclude.ts';
import type {
  HistoryGrant,
  HistoryIndex,
  IndexedLock,
  Operation,
} from '../../locks/history/model/history.ts';
import { IntervalList } from '../../locks/history/model/interval-list.ts';
import { bothSeqs, grantName, lastSeq } from '../../locks/history/model/witness.ts';

type Violation = NonNullable<Findings['violation']>;

export const noForeignRenewal: Checker = {
  name: 'no-foreign-renewal',
  title: "no renewal extends or re-creates another holder's lock",
  allowsForSkew: true,
  check: (history, spec) => perLock(history, spec, (lock) => judge(history, lock)),
};

function judge(history: HistoryIndex, lock: IndexedLock): Findings {
  const { skew } = history;
  const holds = lock.exclusiveHolds();
  const foreign = lock.renewals.flatMap((renewal) => {
    const { complete, startNs, replyNs } = renewal;
    if (complete?.code === 'no-grant') return [];
    const first = holds.firstMeeting(startNs, replyNs, (grant) => !isOwn(grant, renewal));
    if (first === undefined) return [];
    // If holds overlap, a later one may contain the renewal although the first does not.
    const containing = holds.firstMeeting(
      startNs,
      replyNs,
      (victim) => !isOwn(victim, renewal) && acceptedInside({ renewal, victim }, skew),
    );
    return [{ renewal, victim: containing ?? first }];
  });
  const unknown = countUndecided(foreign);
  const taken = foreign.find((one) => acceptedInside(one, skew));
  // Readings of the record are matched with renewals by their exact order.
  const observed = skew.boundNs > 0 ? undefined : (prolonged(lock) ?? recreated(lock));
  return {
    violation: (taken && accepted(taken)) ?? observed,
    doubt:
      unknown === 0
        ? undefined
        : `${count(unknown, 'renewal')} got no reply while another worker held the lock, so the outcome is unknown`,
    onlyUnobserved: true,
    exercised: foreign.length,
    held: `${count(foreign.length, 'renewal')} by a non-holder, none accepted`,
    idle: 'no worker renewed while another held the lock',
  };
}

/** A worker may renew its read lock while it holds the write lock. */
function isOwn(grant: HistoryGrant, { grant: renewed }: Operation): boolean {
  return grant === renewed || (renewed?.sharing !== undefined && renewed.worker === grant.worker);
}

interface ForeignRenewal {
  readonly renewal: Operation;
  readonly victim: HistoryGrant;
}

/** A renewal without a reply is harmless if the service refused one of the same grant during the same hold. */
function countUndecided(foreign: readonly ForeignRenewal[]): number {
  const keyOf = ({ renewal, victim }: ForeignRenewal): string =>
    `${renewal.grant?.index} ${victim.index}`;
  const refused = new Set(
    foreign
      .filter(({ renewal }) => renewal.grant && renewal.complete?.code === 'not-owner')
      .filter(
        ({ renewal, victim }) =>
          renewal.startNs > victim.grantedNs && renewal.replyNs < victim.endNs,
      )
      .map(keyOf),
  );
  return foreign.filter((one) => one.renewal.outcome === 'unknown' && !refused.has(keyOf(one)))
    .length;
}

/** Whether the renewal succeeded entirely within the victim's hold. */
function acceptedInside({ renewal, victim }: ForeignRenewal, skew: ClockSkew): boolean {
  const { outcome, startNs, replyNs } = renewal;
  const marginNs = skew.betweenNs(renewal.invoke.seq, victim.proof.invoke.seq);
  return (
    outcome === 'ok' && startNs > victim.grantedNs + marginNs && replyNs + marginNs < victim.endNs
  );
}

function accepted({ renewal, victim }: ForeignRenewal): Violation {
  return {
    witness: [lastSeq(victim.proof), ...bothSeqs(renewal)],
    note: `${renewal.invoke.worker}'s renewal was accepted while ${grantName(victim)} held the lock`,
  };
}

/** Finds a TTL that rose between two readings while only another owner renewed. */
function prolonged(lock: IndexedLock): Violation | undefined {
  if (lock.observations.length === 0) return undefined;
  const renewals = new IntervalList(
    lock.renewals
      .filter(({ outcome }) => outcome !== 'unknown')
      .map((value) => ({ from: value.startNs, to: value.replyNs, value })),
  );
  let ownOf: ReadonlyMap<string, IntervalList<Operation>> | undefined;
  const last = new Map<string, { atNs: number; ttlMs: number; seq: number }>();
  for (const observation of lock.observations) {
    const { fact, owner, ttlMs, seq } = observation;
    if (fact !== 'lock-state' || owner === undefined || ttlMs === undefined) continue;
    const now = { atNs: observation.timeNs, ttlMs, seq };
    const before = last.get(owner);
    last.set(owner, now);
    if (before === undefined || now.ttlMs <= before.ttlMs) continue;
    ownOf ??= ownSigns(lock);
    const own = ownOf.get(owner);
    if (own === undefined || own.firstMeeting(before.atNs, now.atNs) !== undefined) continue;
    const foreign = renewals.firstMeeting(
      before.atNs,
      now.atNs,
      ({ grant }) => grant?.owner !== owner,
    );
    if (foreign === undefined) continue;
    return {
      witness: [before.seq, foreign.invoke.seq, now.seq],
      note: `${foreign.invoke.worker}'s renewal increased the lock's TTL while another owner (${owner}) held it`,
    };
  }
  return undefined;
}

/** Groups by owner the operations that may extend its record: acquires, confirms and renewals. */
function ownSigns(lock: IndexedLock): ReadonlyMap<string, IntervalList<Operation>> {
  const byOwner = groupBy(lock.operations, ({ invoke, grant }) =>
    invoke.action === 'release' ? undefined : (invoke.owner ?? grant?.owner),
  );
  return new Map(
    [...byOwner].map(([owner, list]) => [
      owner,
      new IntervalList(list.map((value) => ({ from: value.startNs, to: value.replyNs, value }))),
    ]),
  );
}

/** Finds a record that reappeared after a renewal, without an acquire by its owner. */
function recreated(lock: IndexedLock): Violation | undefined {
  const goneSince = new Map<string, number>();
  let present: string | undefined;
  for (const fact of lock.observations) {
    if (fact.fact !== 'lock-state') continue;
    const now = fact.absent === true ? undefined : fact.owner;
    if (present !== undefined && now !== present) goneSince.set(present, fact.seq);
    present = now;
    if (now === undefined) continue;
    const since = goneSince.get(now);
    goneSince.delete(now);
    const renewal = since === undefined ? undefined : revivedBy(lock, now, since, fact.seq);
    if (since === undefined || renewal === undefined) continue;
    return {
      witness: [since, renewal.invoke.seq, fact.seq],
      note: `the lock of owner ${now} had already ended, but a renewal re-created it`,
    };
  }
  return undefined;
}

/** A renewal of `owner` between two events; undefined when an acquire may explain it as well. */
function revivedBy(
  lock: IndexedLock,
  owner: string,
  since: number,
  until: number,
): Operation | undefined {
  const between = lock.operations.filter(
    ({ invoke, complete }) =>
      (invoke.owner ?? '') === owner &&
      invoke.seq < until &&
      (complete?.outcome === 'unknown' ? Infinity : (complete?.seq ?? Infinity)) > since,
  );
  if (between.some(({ invoke }) => invoke.action === 'acquire')) return undefined;
  return between.find(({ invoke }) => invoke.action === 'renew');
}
