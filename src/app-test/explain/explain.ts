/** Explains the violations of a trial: their causes, and its schedule with the conflicts marked. */
import { accessesIn, type Access } from './accesses.ts';
import type { ScheduleStep } from '../../chaos/model/app-report.ts';
import type { Violation, CauseCode } from '../../chaos/model/violation.ts';
import {
  isCommittedData,
  type RecordedRequest,
  type RecordedViolation,
  type TrialRecord,
} from '../record/trial.ts';
import { keysExpiredIn, keyNames } from '../verdict/expired-keys.ts';
import { listOf } from '../../base/domain/amount.ts';
import type { Reference } from '../verdict/reference.ts';
import { diagnoseCache, diagnoseCycle, diagnoseRace } from './anomalies.ts';
import { diagnoseMissingEntry } from './caches.ts';
import { diagnoseLock, diagnoseStaleWrite } from './causes.ts';
import { ConflictGraph, type TrialConflicts } from './cycles.ts';
import { diagnoseDeadlock } from './deadlocks.ts';
import { causedBy, type Diagnosis } from './diagnosis.ts';
import { diagnoseEarlyEffect } from './early-effects.ts';
import { distances, Focus } from './focus.ts';
import { diagnoseDroppedTask, diagnoseLostClaim, diagnoseRedelivery } from './deliveries.ts';
import { sectionsOf } from './sections.ts';
import { contestedFirst, summaryOf } from './summary.ts';
import { diagnoseStatementRace } from './statement-races.ts';
import { stepsOf } from './steps.ts';

export interface Explanation {
  readonly violations: readonly Violation[];
  readonly steps: readonly ScheduleStep[];
}

/** Of a batch, only the first requests are marked. */
const maxDuplicates = 4;

/** @param reference the serial runs, which show what an operation does when it runs second */
export function explain(record: TrialRecord, reference?: Reference): Explanation {
  const stalled = record.violations.find(({ invariant }) => invariant === 'no-deadlock');
  const deadlock = stalled && diagnoseDeadlock(record, stalled.atMs);
  const concernsData = record.violations.some(({ kind }) => kind !== 'lock');
  const ofData = concernsData
    ? (diagnoseSequence(record) ??
      diagnoseKeptLock(record, reference) ??
      diagnoseRedelivery(record) ??
      withBreach(diagnoseData(record, reference, deadlock), record) ??
      diagnoseDroppedTask(record, reference) ??
      diagnoseLostClaim(record) ??
      diagnoseStaleWrite(record, reference))
    : undefined;
  const conflictsMs = new Set<number | undefined>();
  const violations = record.violations.map((one) => {
    const recorded = one.cause && { cause: one.cause, stepsMs: lockStepsMs(one, record) };
    const ofLock = (one === stalled ? deadlock : undefined) ?? recorded;
    const diagnosis = one.kind === 'lock' ? ofLock : ofData;
    const duplicatesMs = one.requestsMs?.slice(0, maxDuplicates) ?? [];
    for (const atMs of [...(diagnosis?.stepsMs ?? []), ...duplicatesMs]) conflictsMs.add(atMs);
    return reported(one, diagnosis, record, reference);
  });
  for (const { atMs } of duplicateInserts(record, conflictsMs)) conflictsMs.add(atMs);
  return { violations, steps: stepsOf(record, conflictsMs) };
}

/** If an INSERT conflicts, the same INSERT of the other instance is the other half of the damage. */
function duplicateInserts(
  { requests }: TrialRecord,
  conflictsMs: ReadonlySet<number | undefined>,
): readonly RecordedRequest[] {
  const inserts = requests.filter(
    (one) => isCommittedData(one) && one.sql?.verbs.includes('insert'),
  );
  const points = new Set(
    inserts.flatMap(({ atMs, anyPoint }) => (conflictsMs.has(atMs) ? (anyPoint?.id ?? []) : [])),
  );
  return inserts.filter(({ anyPoint, rerun }) => rerun !== true && points.has(anyPoint?.id ?? ''));
}

/** Explains the trial that starts A and waits for its end, before B begins. */
function diagnoseSequence({ schedule, requests }: TrialRecord): Diagnosis | undefined {
  const [, second] = schedule;
  if (second?.type !== 'wait' || second.until !== 'end') return undefined;
  const text = 'B ran after A had finished, and changed the data again. That needs no race.';
  const writes = requests.filter(isCommittedData).slice(-2 * maxDuplicates);
  return causedBy('repeated-work', text, ...writes.map(({ atMs }) => atMs));
}

/**
 * Explains a violation without a race: the program never releases its lock, so B works only because the lease
 * was ended.
 */
function diagnoseKeptLock(record: TrialRecord, reference?: Reference): Diagnosis | undefined {
  const { grants, requests, violations, result } = record;
  const first = grants.find(({ instance }) => instance === 'A');
  const next = first && grants.find(({ instance }) => instance === 'B');
  const hasCaller = result?.operations.A?.outcome.kind !== 'none';
  const isKept = reference?.baseline.runs.every((run) => Object.keys(run.operations).length < 2);
  if (!next || !hasCaller || !isKept || !violations.some(({ kind }) => kind === 'serial'))
    return undefined;
  if (requests.some((one) => one.instance === 'A' && one.role === 'data' && one.atMs > next.fromMs))
    return undefined;
  const text = `The program never releases ${next.name}, so a serial run does the work only once. B did it again when the lease had ended.`;
  return { cause: { code: 'never-released', text }, stepsMs: grants.map(({ fromMs }) => fromMs) };
}

/**
 * Causes in the lock client. They take precedence, because the order of the requests alone would blame the
 * program.
 */
const clientCauses: readonly (CauseCode | undefined)[] = [
  'wait-ended-without-grant',
  'renewal-retakes-lock',
  'renewal-deletes-lock',
];

function withBreach(
  diagnosis: Diagnosis | undefined,
  { violations }: TrialRecord,
): Diagnosis | undefined {
  const { cause } = violations.find((one) => clientCauses.includes(one.cause?.code)) ?? {};
  return cause === undefined ? diagnosis : { stepsMs: [], ...diagnosis, cause };
}

function reported(
  { invariant, kind, detail, rows, differences, values, ignore: accepted }: RecordedViolation,
  diagnosis: Diagnosis | undefined,
  record: TrialRecord,
  reference: Reference | undefined,
): Violation {
  const { cause, anomaly, ignore = accepted } = diagnosis ?? {};
  const violation = {
    invariant,
    kind,
    detail,
    cause,
    anomaly,
    ...(rows && { rows }),
    ...(differences && { differences }),
    ...(values && { values: contestedFirst(values, anomaly) }),
    ...(ignore && { ignore }),
  };
  const note = kind === 'lock' ? '' : expiryNote(record, reference);
  return { ...violation, summary: summaryOf(violation, record) + note };
}

/** Names the keys that expired. No request shows an expiry, so the conflicts may not be the whole cause. */
function expiryNote({ result }: TrialRecord, reference: Reference | undefined): string {
  const names = keyNames(result && reference ? keysExpiredIn(result, reference) : []);
  return names.length === 0
    ? ''
    : ` Meanwhile, ${listOf(names)} expired. If such a key marks the work as done, or counts fencing tokens, it needs a longer TTL.`;
}

/** Explains damaged data. If the program has a lock, the cause says why the lock did not prevent the anomaly. */
function diagnoseData(
  record: TrialRecord,
  reference: Reference | undefined,
  deadlock: Diagnosis | undefined,
): Diagnosis | undefined {
  const focus = new Focus(record);
  // A table whose values are wrong holds business data, even if it is named like a lock.
  const isContested = (access: Access): boolean => focus.distance(access) === distances.contested;
  const trial = conflictsIn({ record, focus, reference }, (one) =>
    accessesIn(one).some(isContested),
  );
  return diagnoseMissingEntry(trial) ?? diagnoseConflicts(trial, deadlock);
}

/** @param isData whether a request for an apparent lock counts as one for data */
function conflictsIn(
  { record: given, focus, reference }: Omit<TrialConflicts, 'graph' | 'cycles'>,
  isData: (request: RecordedRequest) => boolean,
): TrialConflicts {
  const requests = given.requests.map((one) =>
    one.apparentLock !== undefined && isData(one) ? { ...one, apparentLock: undefined } : one,
  );
  const record = { ...given, requests };
  const graph = new ConflictGraph(record, focus, reference);
  return { record, graph, cycles: graph.cycles(), focus, reference };
}

function diagnoseConflicts(
  trial: TrialConflicts,
  deadlock: Diagnosis | undefined,
): Diagnosis | undefined {
  const ofLock = diagnoseLock(trial);
  const hasLock = (['A', 'B'] as const).some((name) => sectionsOf(trial.record, name).length > 0);
  if (ofLock && (ofLock.cause.code !== 'no-lock' || hasLock) && deadlock === undefined) {
    const ofData = ofLock.cycle ? diagnoseCycle(ofLock.cycle, trial) : withoutApparentLocks(trial);
    return { ...ofLock, anomaly: ofData?.anomaly };
  }
  const special = diagnoseCache(trial) ?? diagnoseEarlyEffect(trial) ?? deadlock;
  return special ?? diagnoseStatementRace(trial) ?? diagnoseRace(trial) ?? diagnoseAnswer(trial);
}

/** A wrong answer may come from rows that are named like a lock. */
function diagnoseAnswer(trial: TrialConflicts): Diagnosis | undefined {
  const isWrong = trial.record.violations.some(({ values }) => values?.some(({ on }) => on === ''));
  return isWrong ? withoutApparentLocks(trial) : undefined;
}

/** An apparent lock is recognized only by its name, so this searches its rows for the anomaly too. */
function withoutApparentLocks(trial: TrialConflicts): Diagnosis | undefined {
  const hasOne = trial.record.requests.some(({ apparentLock }) => apparentLock !== undefined);
  if (!hasOne) return undefined;
  const whole = conflictsIn(trial, () => true);
  return diagnoseStatementRace(whole) ?? diagnoseRace(whole);
}

const causesAfterFault: readonly (CauseCode | undefined)[] = [
  'release-skipped',
  'wait-ended-without-grant',
  'failed-after-wait',
  'wrong-wait-timeout',
  'waits-for-itself',
  'missed-wakeup',
  'unused-lock',
];

/** The steps that violate a built-in invariant. */
function lockStepsMs(
  { cause, atMs }: RecordedViolation,
  { grants, events, requests }: TrialRecord,
): readonly (number | undefined)[] {
  const { code } = cause ?? {};
  if (code === 'lease-too-long') return [atMs];
  const endMs = atMs ?? Infinity;
  const heldMs = grants
    .filter(({ fromMs, toMs = Infinity }) => fromMs < endMs && toMs >= endMs)
    .map(({ fromMs }) => fromMs);
  const eventsMs = (kind: string): number[] =>
    events.filter((event) => event.kind === kind).map((event) => event.atMs);
  if (code === 'not-renewed') return [...heldMs, ...eventsMs('expire')];
  if (code === 'lock-order') return [...heldMs, ...eventsMs('blocked'), atMs];
  if (causesAfterFault.includes(code)) return [...heldMs, ...eventsMs('fault')];
  const index = requests.findIndex(
    (one) => atMs !== undefined && [one.atMs, one.repliedMs].includes(atMs),
  );
  const check = requests
    .slice(0, Math.max(0, index))
    .findLast(({ instance }) => instance === requests[index]?.instance);
  // A read of the lock just before the request is the check that came too early.
  const checkMs = check?.role === 'lock' && !check.writes ? check.atMs : undefined;
  return [...heldMs, atMs, requests[index]?.atMs, checkMs];
}
