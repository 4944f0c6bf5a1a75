/** What the first runs of its operations show about the application as a whole. */
import { type AppProblem, lockChannel } from '../../chaos/model/app-report.ts';
import { isSentBy, neverSent } from '../engine/at-most-once.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { actionText } from '../file/actions.ts';
import { resultText } from '../instance/actions.ts';
import { joinScopes } from '../lock/grant.ts';
import { durableWrites, workOf } from '../traffic/transactions.ts';
import { isLooping } from '../file/schema.ts';
import { undeclaredClaim } from './undeclared-claim.ts';
import { missingWork } from './checks.ts';
import { noTickHint } from './schedule-advice.ts';
import type { FaultSelection } from './fault-selection.ts';
import type { SurveyedOperation } from './survey.ts';
import type { AppFile } from '../file/read.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { WarmUp } from './warm-up.ts';
import { answerOf } from '../instance/caller.ts';
import type { Instance } from '../instance/instance.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';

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
  const answerText = ({ run }: SurveyedOperation): string =>
    run.instance.triggered ? resultText(run.instance.triggered, redact) : 'no answer';
  const failed = all.filter(isRefused);
  const working = all.flatMap((one) => (failed.includes(one) ? [] : one.name));
  const refused = failed.filter((one) => !one.isSecondCaller && !working.includes(one.name));
  const refusals = new Map(refused.map((one) => [one.name, refusal(one, answerText(one))]));
  const notCovered = all.flatMap((one) => {
    if (failed.includes(one))
      return `${one.label} fails when it runs alone (${answerText(one)}), so its work was tested only after another operation. Create what it needs in "prepare" or "before".`;
    return onlyGets(one) || changesData(one)
      ? []
      : `${one.label} changes no data when it runs alone (${answerText(one)}).`;
  });
  // Every other check would blame the setup for what is one refused request.
  if (first === undefined || failed.length === all.length)
    return { selection, problems: [], notCovered: [], refusals };
  requireBothCallers(callerRuns(all), testbed);
  requireDependenciesUsed(file, runs);
  for (const { 'at-most-once': spec } of file.invariants)
    if (spec !== undefined && !isSentBy(spec, work)) throw neverSent(spec, work);
  const { problem, ...runnable } = missingLock(testbed, selection, first, first);
  const claim = undeclaredClaim(testbed, runnable.skippedFaults, runs);
  const lock = { scope: joinScopes(runs.map(({ scope }) => scope)), lockNames: first.lockNames };
  const problems = [problem ?? claim ?? missingWork(file, work, first.instance, lock) ?? []].flat();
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

/** A dependency that receives no request is probably reached without its proxy. @throws {Inconclusive} */
export function requireDependenciesUsed(file: AppFile, runs: readonly WarmUp[]): void {
  const exchanges = runs.flatMap(({ instance }) => instance.valve.trace.exchanges);
  for (const [name, { optional, type }] of Object.entries(file.dependencies)) {
    if (optional === true || type === 'process') continue;
    const sent = exchanges.filter(({ channel }) => channel === name);
    if (sent.length === 0) {
      throw new Inconclusive(
        'dependency-unused',
        `the program sent nothing to the dependency "${name}" (${runs[0]?.instance.summary ?? ''})`,
        `${isLooping(file) ? noTickHint : ''}It may bypass the proxy. Pass \${${name}.url} in app.env, ${type === 'smtp' ? 'turn off TLS and STARTTLS in the program, ' : ''}and check that "setup" gives it work to do. If it needs no request, add "optional: true" to the dependency.`,
      );
    }
    if (sent.every(({ reply }) => reply === undefined)) {
      throw new Inconclusive(
        'service-failed',
        `the dependency "${name}" answered no request`,
        'Check its url, and that the server is running.',
      );
    }
  }
}

/** One operation, performed alone by the first caller and by the second. */
type CallerRuns = readonly [first: Instance, second: Instance];

function writesOf({ triggered, valve }: Instance): readonly string[] {
  if (triggered?.ok !== true) return [];
  return [...durableWrites(workOf(valve.trace.exchanges)).keys()].map(({ signature }) => signature);
}

/** A refusal may write a session, but it has another answer, and leaves out writes. */
function works(own: Instance, other: Instance): boolean {
  const writes = writesOf(own);
  const [answer, otherAnswer] = [own, other].map(
    ({ triggered }) => triggered && answerOf(triggered),
  );
  return (
    writes.length > 0 &&
    (answer === otherAnswer || writesOf(other).every((one) => writes.includes(one)))
  );
}

/** A login form may refuse a password with status 200. @throws {Inconclusive} the operations work for only one of the two callers */
export function requireBothCallers(operations: readonly CallerRuns[], { redact }: Testbed): void {
  for (const [name, runs] of [
    ['second', operations.map(([first, second]) => [second, first] as const)],
    ['first', operations],
  ] as const) {
    const [refused] = runs.find(([, other]) => writesOf(other).length > 0) ?? [];
    if (refused?.triggered === undefined || runs.some(([own, other]) => works(own, other)))
      continue;
    throw new Inconclusive(
      'no-work',
      `no operation did its work for the ${name} caller, who got ${resultText(refused.triggered, redact)}`,
      `The login may have been refused. Check ${name === 'first' ? 'app.vars' : 'app.b.vars'}, and create that account and its data in "prepare".`,
    );
  }
}

export interface RunnableFaults extends Pick<FaultSelection, 'faults' | 'skippedFaults'> {
  /** Prevents a pass. */
  readonly problem?: AppProblem | undefined;
}

/**
 * Decides what a test can still run if the instances take no known lock, or different ones.
 * @param b the same as `a` unless B has its own command, environment or trigger
 * @throws {Inconclusive} no fault can run
 */
export function missingLock(
  testbed: Testbed,
  { faults, namedFaults, skippedFaults }: FaultSelection,
  a: WarmUp,
  b: WarmUp,
): RunnableFaults {
  const shared = a.lockNames.some((name) => b.lockNames.includes(name));
  if (shared) return { faults, skippedFaults };
  const { file, lock } = testbed;
  if (lock === undefined)
    return { faults, skippedFaults, problem: undeclaredClaim(testbed, skippedFaults, [a, b]) };
  const impossible = faults.filter((fault) => testTraitsOf(fault).needsLock);
  const noLock = b.noLock && a.noLock;
  const failure = noLock ?? differentLocks(a, b);
  if (impossible.length === faults.length) throw failure;
  const isUsed = [a, b].some((one) =>
    one.instance.valve.trace.exchanges.some(({ channel }) => channel === lockChannel),
  );
  const preventsPass =
    noLock === undefined
      ? impossible.some((fault) => namedFaults.includes(fault))
      : impossible.length > 0 || file.lock.name !== undefined || !isUsed;
  const reason = noLock === undefined ? failure.message : 'no lock was recognized';
  return {
    faults: faults.filter((fault) => !impossible.includes(fault)),
    skippedFaults: [
      ...skippedFaults,
      ...impossible.map((fault) => ({ fault, reason, lacksPermission: false })),
    ],
    problem: preventsPass ? failure.problem : undefined,
  };
}

function differentLocks(a: WarmUp, b: WarmUp): Inconclusive {
  const [ofA, ofB] = [a, b].map(({ lockNames }) => lockNames.join(', ') || 'no lock');
  return new Inconclusive(
    'no-takeover',
    `program instance A takes ${ofA ?? ''}, but instance B takes ${ofB ?? ''}`,
    'B cannot take over the lock of A. Make them use the same lock, or use --fault overlap.',
  );
}
