/** The `no-errors` invariant, and the warnings about errors that no serial run has. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { errorWarning } from '../../chaos/model/app-verdicts.ts';
import type { OperationRecord, RunResult } from '../record/result.ts';
import type { TrialFacts } from '../record/trial.ts';
import { hasFault } from './actual-fault.ts';
import { lagGuess } from './guess.ts';
import type { InvariantJudgement } from './invariant-judgement.ts';
import { codeText, isError } from './outcomes.ts';
import type { Reference } from './reference.ts';
import { sentBy } from './waits.ts';

/** The instances that must not fail. If A is delayed until B gives up waiting, B may give up with an error. */
function expectedToSucceed({ schedule, requests, events }: TrialFacts): readonly InstanceName[] {
  const outwaits = schedule.some((action) => action.type === 'wait' && action.until === 'gives-up');
  const resumedMs = events.find(({ kind }) => kind === 'resume')?.atMs ?? 0;
  const wentOn = requests.some(({ instance, atMs }) => instance === 'B' && atMs > resumedMs);
  return outwaits && !wentOn ? ['A'] : ['A', 'B'];
}

/** An error is an ordinary way to report a busy lock, but a programming error is not. */
function errorOf({
  outcome,
  crashed,
  refusedLock,
  runtimeError,
}: OperationRecord): string | undefined {
  if (runtimeError !== undefined) return `an uncaught ${runtimeError}`;
  if (refusedLock) return undefined;
  if (crashed) return 'a crash';
  return isError(outcome) ? codeText(outcome) : undefined;
}

/** Checks `no-errors` only if no fault was injected, because an error may be the right answer to a fault. */
export function judgeErrors(
  facts: TrialFacts,
  reference: Reference,
): readonly InvariantJudgement[] {
  const { result } = facts;
  if (result === undefined) return [];
  if (hasFault(facts)) return crashesAfterFault(facts, result, reference);
  const errors = expectedToSucceed(facts).flatMap((name) => {
    const operation = result.operations[name];
    const text = operation && errorOf(operation);
    if (operation === undefined || text === undefined) return [];
    return endsAsUsual(name, operation, reference) ? [] : { name, text };
  });
  const { noErrors } = reference.baseline;
  const [first] = errors;
  if (first === undefined) return noErrors.map((checked) => ({ checked }));
  const warning = errorWarning(
    `${first.text}, which no serial run has. To make that a violation, add the invariant "no-errors"`,
  );
  if (noErrors.length === 0) return [{ warning }];
  const detail = `${errors.map(({ name, text }) => `${name} ended with ${text}`).join(' and ')}, which no serial run has`;
  const leaseMs = facts.timing?.leaseMs ?? Infinity;
  const mayHaveLapsed = errors.every(({ name }) => lockUseMs(name, facts) > leaseMs);
  return noErrors.map((invariant) => ({
    checked: invariant,
    violation: { invariant, kind: 'no-errors', detail },
    guess: mayHaveLapsed ? lagGuess(facts, leaseMs) : undefined,
  }));
}

/**
 * The time from the first to the last lock request. A lease can begin before the grant, as that of an etcd
 * waiter does.
 */
function lockUseMs(name: InstanceName, facts: TrialFacts): number {
  const requests = sentBy(name, facts).filter(({ role }) => role === 'lock');
  return (requests.at(-1)?.atMs ?? 0) - (requests[0]?.arrivedMs ?? 0);
}

function endsAsUsual(
  name: InstanceName,
  { crashed, outcome }: OperationRecord,
  reference: Reference,
): boolean {
  return reference
    .usual(name)
    .some((usual) => usual.crashed === crashed && codeText(usual.outcome) === codeText(outcome));
}

/** A programming error, or the death of a process that the trial neither killed nor stopped. */
function crashesAfterFault(
  { schedule }: TrialFacts,
  { operations }: RunResult,
  reference: Reference,
): readonly InvariantJudgement[] {
  const wasSignaled = (name: InstanceName): boolean =>
    schedule.some(
      ({ type, instance }) => instance === name && (type === 'crash' || type === 'stop'),
    );
  const errors = (['A', 'B'] as const).flatMap((name) => {
    const operation = operations[name];
    if (operation?.runtimeError !== undefined) return `an uncaught ${operation.runtimeError}`;
    if (operation?.crashed !== true || wasSignaled(name)) return [];
    return endsAsUsual(name, operation, reference) ? [] : 'a crash of its process';
  });
  return [...new Set(errors)].map((error) => ({
    warning: errorWarning(`${error} after the fault`),
  }));
}
