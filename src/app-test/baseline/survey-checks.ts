/** What the first runs of all `operations` show about the application as a whole. */
import { requireBothCallers, type CallerRuns } from './idle-caller.ts';
import type { AppProblem } from '../../domain/run/app-report.ts';
import { isSentBy, neverSent } from '../engine/at-most-once.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { actionText } from '../file/actions.ts';
import { resultText } from '../instance/actions.ts';
import { joinScopes } from '../lock/grant.ts';
import { durableWrites } from '../traffic/transactions.ts';
import { missingWork } from './checks.ts';
import { requireDependenciesUsed } from './dependency-use.ts';
import type { FaultSelection } from './fault-selection.ts';
import { missingLock } from './missing-lock.ts';
import type { SurveyedOperation } from './survey.ts';

export interface SurveyResult {
  readonly selection: FaultSelection;
  readonly problems: readonly AppProblem[];
  readonly notCovered: readonly string[];
  /** By the name of an operation that failed for every caller. It applies unless a pair shows it working. */
  readonly refusals: ReadonlyMap<string, AppProblem>;
}

export function changesData({ work }: SurveyedOperation): boolean {
  return durableWrites(work).size > 0;
}

function onlyGets({ steps }: SurveyedOperation): boolean {
  return steps.every(({ http, method }) => http !== undefined && /^(?:GET|HEAD)$/i.test(method));
}

/** A form that is sent without a login gets a redirect, just as one that succeeds, but changes nothing. */
function isRefused(operation: SurveyedOperation): boolean {
  const { ok, response } = operation.run.instance.triggered ?? {};
  const isRedirected = (response?.status ?? 0) >= 300;
  return ok !== true || (isRedirected && !onlyGets(operation) && !changesData(operation));
}

/** @throws {Inconclusive} */
export function checkSurvey(
  testbed: Testbed,
  selection: FaultSelection,
  all: readonly SurveyedOperation[],
): SurveyResult {
  const { file, redact } = testbed;
  const runs = all.map(({ run }) => run);
  const work = all.flatMap((one) => one.work);
  const first = runs.find(({ lockNames }) => lockNames.length > 0) ?? runs[0];
  const answerOf = ({ run }: SurveyedOperation): string =>
    run.instance.triggered ? resultText(run.instance.triggered, redact) : 'no answer';
  const failed = all.filter(isRefused);
  const working = all.flatMap((one) => (failed.includes(one) ? [] : one.name));
  const refused = failed.filter((one) => !one.isSecondCaller && !working.includes(one.name));
  const refusals = new Map(refused.map((one) => [one.name, refusal(one, answerOf(one))]));
  const notCovered = all.flatMap((one) => {
    if (failed.includes(one))
      return `${one.label} fails when it runs alone (${answerOf(one)}), so its work was tested only after another operation. Create what it needs in "prepare" or "before".`;
    return onlyGets(one) || changesData(one)
      ? []
      : `${one.label} changes no data when it runs alone (${answerOf(one)}).`;
  });
  // Every other check would blame the setup for what is one refused request.
  if (first === undefined || failed.length === all.length)
    return { selection, problems: [], notCovered: [], refusals };
  requireBothCallers(callerRuns(all), testbed);
  requireDependenciesUsed(file, runs);
  for (const { 'at-most-once': spec } of file.invariants)
    if (spec !== undefined && !isSentBy(spec, work)) throw neverSent(spec, work);
  const { problem, ...runnable } = missingLock(testbed, selection, first, first);
  const lock = { scope: joinScopes(runs.map(({ scope }) => scope)), lockNames: first.lockNames };
  const problems = [problem ?? missingWork(file, work, first.instance, lock) ?? []].flat();
  return { selection: { ...selection, ...runnable }, problems, notCovered, refusals };
}

function callerRuns(all: readonly SurveyedOperation[]): readonly CallerRuns[] {
  return all.flatMap(({ name, isSecondCaller, run }) => {
    const second = all.find((one) => one.name === name && one.isSecondCaller);
    return second === undefined || isSecondCaller
      ? []
      : [[run.instance, second.run.instance] as const];
  });
}

function refusal({ name, steps, run }: SurveyedOperation, answer: string): AppProblem {
  const step = steps[run.instance.triggered?.index ?? 0];
  return {
    code: 'no-work',
    message: `operation ${name} never succeeded: ${step ? actionText(step) : 'it'} got ${answer}`,
    hint: 'Correct its request, log in under "before", and create the data that it needs in "prepare".',
  };
}
