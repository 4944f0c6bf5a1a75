/** Names the cause of a race from where its requests lie relative to the lock. */
import type { ViolationCause } from '../../chaos/model/violation.ts';
import { otherInstance } from '../../chaos/model/app-report.ts';
import type { TrialRecord } from '../record/trial.ts';
import { causedBy, type Diagnosis } from './diagnosis.ts';
import { racesIn, type Race, type Write } from './races.ts';
import {
  checkThenSet,
  heldAt,
  isLockWrite,
  nestsLocks,
  sectionsOf,
  whyNotExcluded,
  type Section,
} from './sections.ts';
import { staleReadOf, staleWritesIn } from './stale-writes.ts';
import type { Reference } from '../verdict/reference.ts';
import type { TrialConflicts } from './cycles.ts';
import { ignoredRenewal, ignoredRenewalText, wasLost } from '../verdict/renewals.ts';
import { replacesPrimary } from '../../chaos/fault-table/table.ts';

interface Case {
  readonly record: TrialRecord;
  readonly race: Race;
  /** The signatures of the requests that renew the lock. */
  readonly renewals: readonly string[];
}

type WriteRule = (write: Write, found: Case) => Diagnosis | undefined;
type Rule = (found: Case) => Diagnosis | undefined;

/** The more specific rules come first. */
const rules: readonly Rule[] = [
  eitherWrite(afterLease),
  brokenLock,
  commitAfterRelease,
  eitherWrite(afterRefusal),
  differentLocks,
  readBeforeAcquire,
  eitherWrite(withoutLock),
  heldTogether,
];

/** @returns the cause, and the cycle that shows it */
export function diagnoseLock(trial: TrialConflicts): (Diagnosis & Pick<Race, 'cycle'>) | undefined {
  const { record, reference } = trial;
  const renewals = reference?.baseline.renewals ?? [];
  const steps = checkThenSet(record);
  if (steps.length > 0) {
    const text = 'The acquire is not atomic: both instances read the lock before either wrote it.';
    return causedBy('acquire-not-atomic', text, ...steps.map(({ atMs }) => atMs));
  }
  const races = racesIn(trial);
  for (const rank of new Set(races.map((race) => race.rank))) {
    for (const rule of rules) {
      for (const race of races.filter((one) => one.rank === rank)) {
        const diagnosis = rule({ record, race, renewals });
        if (diagnosis === undefined) continue;
        return { ...withSteps(diagnosis, race), cycle: race.cycle };
      }
    }
  }
  return undefined;
}

/** The last resort for damaged data: an instance wrote after it had lost its lease, and so did the other. */
export function diagnoseStaleWrite(
  record: TrialRecord,
  reference: Reference | undefined,
): Diagnosis | undefined {
  const [race] = staleWritesIn(record);
  const renewals = reference?.baseline.renewals ?? [];
  const diagnosis = race && afterLease(race.own, { record, race, renewals });
  return diagnosis && withSteps(diagnosis, race);
}

function withSteps(diagnosis: Diagnosis, { read, theirs, own }: Race): Diagnosis {
  const stepsMs = [read?.atMs, theirs.atMs, theirs.committedMs, own.atMs];
  return { ...diagnosis, stepsMs: [...stepsMs, ...diagnosis.stepsMs] };
}

function eitherWrite(rule: WriteRule): Rule {
  return (one) => rule(one.race.own, one) ?? rule(one.race.theirs, one);
}

function afterLease(write: Write, inRace: Case): Diagnosis | undefined {
  const { record, renewals } = inRace;
  const { instance, committedMs } = write;
  const lost = lostHoldOf(write, inRace);
  if (lost === undefined) return undefined;
  const expiry = record.events.find((one) => one.instance === instance && one.kind === 'expire');
  const [renewal, next] = ignoredRenewal(lost, record, renewals);
  if (renewal !== undefined) {
    const text = ignoredRenewalText(lost, renewal);
    return causedBy('ignored-failed-renewal', text, expiry?.atMs, renewal.atMs, next?.atMs);
  }
  const text = replacesPrimary(record.fault)
    ? `${instance} wrote after it had lost ${lost.name} in the failover.`
    : `${instance} lost its lease on ${lost.name} before its work was done, and still wrote.`;
  const { own, theirs, read } = inRace.race;
  const basis = read ?? staleReadOf(write, write === own ? theirs : own, record);
  return causedBy('write-after-lease', text, basis?.atMs, expiry?.atMs, committedMs);
}

/**
 * The hold that a write belongs to, if it was lost before the write. That is the hold under which its
 * data was read, even if the instance has the lock again, as when its next tick has begun.
 */
function lostHoldOf(write: Write, { record, race }: Case): Section | undefined {
  const sections = sectionsOf(record, write.instance);
  const lost = sections.filter(
    (one) => wasLost(one, record) && (one.toMs ?? 0) < write.committedMs,
  );
  const readMs = write === race.own ? race.readMs : undefined;
  const [ofRead] = readMs === undefined ? [] : heldAt(lost, readMs);
  const latest = lost.at(-1);
  const isHeldAgain = heldAt(sections, write.sentMs).some(
    (one) => one !== latest && one.name === latest?.name,
  );
  return isHeldAgain ? ofRead : latest;
}

/** The lock did not exclude anyone, because a request replaced or removed it. */
function brokenLock({ record, race }: Case): Diagnosis | undefined {
  const { cause, atMs } =
    record.violations.find(
      (one) =>
        ['acquire-not-atomic', 'unchecked-release'].includes(one.cause?.code ?? '') &&
        (one.atMs ?? Infinity) < race.own.committedMs,
    ) ?? {};
  return cause && { cause, stepsMs: [atMs] };
}

/** Without a read, either write can be the one that the other instance did not wait for. */
function commitAfterRelease({ record, race }: Case): Diagnosis | undefined {
  const { own, theirs, read, readMs = Infinity } = race;
  if (read !== undefined) return releasedEarly(theirs, readMs, record);
  return releasedEarly(theirs, own.sentMs, record) ?? releasedEarly(own, theirs.sentMs, record);
}

/** @param otherMs when the other instance used the data */
function releasedEarly(write: Write, otherMs: number, record: TrialRecord): Diagnosis | undefined {
  const { instance, committedMs } = write;
  const released = locksOf(record, write).find(
    ({ end, toMs = Infinity }) => end === 'released' && toMs < committedMs && toMs < otherMs,
  );
  if (released === undefined) return undefined;
  const text = `The COMMIT follows the release: ${instance} released ${released.name} while its write was not yet visible.`;
  return causedBy('commit-after-release', text, released.toMs, committedMs);
}

/** The instance asked for the lock, did not get it, and wrote anyway. */
function afterRefusal({ instance, sentMs }: Write, { record }: Case): Diagnosis | undefined {
  const attempt = record.requests.findLast(
    (one) =>
      one.instance === instance &&
      one.atMs < sentMs &&
      (isLockWrite(one) || one.role === 'lock') &&
      (one.busyLock !== undefined || one.reply?.status !== 'accepted'),
  );
  if (attempt === undefined) return undefined;
  const { busyLock, reply, atMs } = attempt;
  const isObtained = ({ name, fromMs }: Section): boolean =>
    fromMs < sentMs && (busyLock === undefined || (name === busyLock && fromMs > atMs));
  const sections = sectionsOf(record, instance);
  if (sections.some(isObtained)) return undefined;
  // A batch skips an item that is busy, and locks the next one.
  const hasMovedOn = heldAt(sections, sentMs).some(({ fromMs }) => fromMs > atMs);
  if (hasMovedOn && !nestsLocks(record)) return undefined;
  if (reply === undefined || reply.injected === true) {
    const text = `${instance} worked without the lock: it continued after its acquire ended in an error.`;
    return causedBy('continued-after-error', text, atMs);
  }
  const [ofFirst] = heldAt(sectionsOf(record, otherInstance(instance)), atMs);
  const entered = busyLock ?? ofFirst?.name;
  if (record.oneProcess && entered !== undefined) {
    const text = `A second request or task in the process entered ${entered} while the first held it. The lock does not tell them apart.`;
    return causedBy('shared-owner', text, atMs);
  }
  const text = `${instance} wrote without the lock: it ignored a failed acquire.`;
  return causedBy('ignored-failed-acquire', text, atMs);
}

function locksOf(record: TrialRecord, write: Write): readonly Section[] {
  return heldAt(sectionsOf(record, write.instance), write.sentMs);
}

function differentLocks({ record, race: { own, theirs } }: Case): Diagnosis | undefined {
  const [first, second] = [locksOf(record, own), locksOf(record, theirs)];
  const shares = first.some(({ name }) => second.some((other) => other.name === name));
  if (shares || first.length === 0 || second.length === 0) return undefined;
  const names = (held: readonly Section[]): string => held.map(({ name }) => name).join(' and ');
  const text = `The instances held different locks for the same data: ${own.instance} held ${names(first)}, and ${theirs.instance} held ${names(second)}.`;
  return causedBy('different-locks', text, ...[...first, ...second].map(({ fromMs }) => fromMs));
}

function readBeforeAcquire({ record, race }: Case): Diagnosis | undefined {
  const { own, theirs, bySnapshot, readMs = Infinity } = race;
  const names = locksOf(record, theirs).map(({ name }) => name);
  const lock = locksOf(record, own).find(
    ({ name, fromMs }) => names.includes(name) && readMs < fromMs,
  );
  if (lock === undefined) return undefined;
  const what = bySnapshot ? "The transaction's snapshot" : 'The read';
  const text = `${what} precedes the acquire: ${theirs.instance} changed the data before ${own.instance} took ${lock.name}.${bySnapshot ? ' The snapshot is taken when the first statement starts.' : ''}`;
  return causedBy('read-before-acquire', text, readMs, lock.fromMs);
}

function withoutLock(write: Write, { record }: Case): Diagnosis | undefined {
  const { instance, sentMs, snapshotMs = sentMs } = write;
  const sections = sectionsOf(record, instance);
  if (heldAt(sections, sentMs).length > 0) return undefined;
  const earlier = sections.findLast(({ fromMs }) => fromMs < sentMs);
  const [first] = sections;
  // An ORM sends its writes only when the transaction commits.
  if (earlier?.end === 'released' && snapshotMs < (earlier.toMs ?? 0)) {
    const text = `The COMMIT follows the release: the transaction of ${instance} was still open when it released ${earlier.name}, and wrote afterwards.`;
    return causedBy('commit-after-release', text, earlier.toMs, write.committedMs);
  }
  if (earlier !== undefined) {
    const text = `${instance} wrote without the lock: it had already released ${earlier.name}.`;
    return causedBy('write-outside-lock', text, earlier.toMs);
  }
  if (first !== undefined) {
    const text = `${instance} wrote without the lock: it took ${first.name} only afterwards.`;
    return causedBy('write-outside-lock', text, first.fromMs);
  }
  const hasAsked = record.requests.some((one) => one.instance === instance && one.role === 'lock');
  return causedBy(
    'no-lock',
    record.grants.length > 0
      ? `${instance} wrote without the lock: it never ${hasAsked ? 'got' : 'asked for'} it.`
      : `${instance} wrote without asking for a lock that fencepost recognizes.`,
  );
}

function heldTogether({ record, race }: Case): Diagnosis | undefined {
  const others = sectionsOf(record, race.theirs.instance);
  const overlaps = (a: Section, b: Section): boolean =>
    a.name === b.name && a.fromMs < (b.toMs ?? Infinity) && b.fromMs < (a.toMs ?? Infinity);
  for (const lock of locksOf(record, race.own)) {
    const other = others.find((one) => overlaps(one, lock));
    if (other === undefined) continue;
    const cause: ViolationCause =
      lock.apparent === undefined || other.apparent === undefined
        ? { code: 'acquire-not-atomic', text: `A and B held ${lock.name} at the same time.` }
        : whyNotExcluded(lock.apparent, other.apparent, record.oneProcess);
    return { cause, stepsMs: [lock.fromMs, other.fromMs] };
  }
  return undefined;
}
