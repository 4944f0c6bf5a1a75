/** Evidence that fault-free runs must provide before a trial can mean anything. */
import { listeningPorts } from '../../base/platform/processes/connections.ts';
import { actionText } from '../file/actions.ts';
import { resultText } from '../instance/actions.ts';
import { isBusinessRequest, type LockModel } from '../engine/lock-model.ts';
import { lockChannel, type AppProblem } from '../../chaos/model/app-report.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import { shortRequest } from '../../chaos/model/short-request.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { AppFile } from '../file/read.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { lacksPackage } from '../instance/failure-output.ts';
import type { Instance } from '../instance/instance.ts';
import { labelOf, type Exchange, signaturesOf } from '../traffic/trace.ts';
import type { LockScope } from '../lock/grant.ts';
import { reliesOnSerial } from '../file/invariants.ts';
import { isLooping } from '../file/schema.ts';
import { lockOnlyHint } from '../verdict/serial-coverage.ts';
import { noTickHint } from './schedule-advice.ts';

export const resetHint =
  'Let fencepost restore the keys on your own lock service, with --allow-writes lock. Make "setup" restore any other data that the program changes.';

export function changedData(exchange: Exchange, scope: LockScope): boolean {
  const { request, reply } = exchange;
  return (
    request.effect === 'write' && reply?.status === 'accepted' && isBusinessRequest(exchange, scope)
  );
}

export function crashed(instance: Instance): Inconclusive {
  return new Inconclusive(
    'program-crashed',
    `the program crashed before it took the lock (instance ${instance.name}, ${instance.summary})`,
    crashHint(instance),
  );
}

function crashHint({ summary, program }: Instance): string {
  if (/EADDRINUSE|already in use/i.test(summary))
    return 'Give each instance its own port with ${port}, such as "PORT: ${port}" in app.env.';
  const seeOutput = 'Its output is in the run folder.';
  if (program.couldNotRun) return `Correct app.command or its script, and check PATH. ${seeOutput}`;
  if (lacksPackage(program.output))
    return `Install the packages that it imports, and check the paths in app.command. ${seeOutput}`;
  return `Pass the variables that it needs in app.env or with "env_file: .env", and create its tables in "prepare". ${seeOutput}`;
}

/** @param otherNames records that the program used like a lock */
export function lockNotTaken(instance: Instance, otherNames: readonly string[]): Inconclusive {
  const { file, lock: lockService, store } = instance.process.testbed;
  const { lock, app } = file;
  const { program, valve } = instance;
  // Such a run says nothing about the lock.
  if (program.couldNotRun || (program.hasCrashed && valve.trace.exchanges.length === 0))
    return crashed(instance);
  if (lockService === undefined) return didNothing(instance);
  const message = `the program never took ${lock.name === undefined ? 'a lock' : `the lock ${lock.name.join(' or ')}`}`;
  const problem = (text: string, hint: string): Inconclusive =>
    new Inconclusive('lock-not-taken', text, hint);
  const names = otherNames.join(', ');
  const doubt = `cannot tell whether the program takes a lock. The candidates are ${names}`;
  const remedy = `Set lock.name to the lock, such as "name: '${otherNames.slice(0, 1).join()}'". To test without one, use --fault overlap.`;
  if (names)
    return lock.name
      ? problem(message, `It took ${names}. Correct lock.name, or remove it.`)
      : problem(doubt, remedy);
  const reason = store.tables?.whyNoLock(valve.trace.exchanges.map(({ request }) => request));
  if (reason === undefined && program.hasCrashedByItself) return crashed(instance);
  return problem(`${message} (${instance.summary})`, reason ?? hintForNoLock(instance, app));
}

function hintForNoLock(instance: Instance, app: AppFile['app']): string {
  const mayBeStarting = instance.program.ended === undefined && instance.triggered === undefined;
  const hints = [
    hintForService(instance) ?? hintForTrigger(instance) ?? hintForIdle(instance),
    mayBeStarting && 'If the program starts slowly, raise app.timeout, such as "timeout: 2m".',
    app.container && 'Run the container in the foreground, and check app.container.proxyAddress.',
  ];
  return hints.filter(Boolean).join(' ');
}

function didNothing(instance: Instance): Inconclusive {
  if (instance.program.hasCrashed) return crashed(instance);
  const untriggered = isLooping(instance.process.testbed.file);
  return new Inconclusive(
    'no-work',
    `the program sent no request to its dependencies (${instance.summary})`,
    hintForService(instance) ??
      hintForTrigger(instance) ??
      `${untriggered ? noTickHint : ''}Pass the address of each dependency in app.env${untriggered ? ', and set app.trigger if the service acts on request' : ''}.`,
  );
}

function hintForService({ program, process }: Instance): string | undefined {
  const isJob = process.testbed.file.app.mode === 'job';
  return isJob && listeningPorts(program.pids())?.[0] !== undefined
    ? 'The job listens on a port. If it is a service, add "mode: service" and "trigger: POST /path" under "app", and "PORT: ${port}" under app.env.'
    : undefined;
}

function hintForTrigger({ readiness, triggered }: Instance): string | undefined {
  if (readiness?.ok === false)
    return 'Check that the service listens on ${port}, and the URLs in app.ready and app.trigger.';
  return triggered?.ok === false
    ? 'Check the URL and method of app.trigger, and the output of the service.'
    : undefined;
}

function hintForIdle({ valve, process }: Instance): string {
  const untriggered = isLooping(process.testbed.file)
    ? `${noTickHint}If the service acts on request, set app.trigger, such as "trigger: POST /path". `
    : '';
  return valve.trace.exchanges.some(({ channel }) => channel === lockChannel)
    ? `${untriggered}Check that "setup" gives the program work to do, and set lock.name.`
    : `${untriggered}The lock proxy received no request, so the program may bypass it. Pass \${lock.url} or \${lock.hosts} in app.env. With several servers, as in a failover test, both list comma-separated addresses.`;
}

/**
 * Detects work that the first run completed and that `setup` did not restore.
 * @throws {Inconclusive}
 */
export function requireRepeatable(
  first: readonly Exchange[],
  later: readonly Exchange[],
  scope: LockScope,
): void {
  const repeated = new Set(signaturesOf(later, (one) => changedData(one, scope)));
  const lost = first.find((one) => changedData(one, scope) && !repeated.has(one.signature));
  if (lost === undefined) return;
  throw new Inconclusive(
    'state-not-reset',
    `only the first run of the program changed data with ${labelOf(lost)} ${shortRequest(lost.request.text)}`,
    resetHint,
  );
}

/** Trials of a program that always fails would test only its error path. @param instance it ran first, alone */
export function failsAlone(instance: Instance): AppProblem | undefined {
  const { file } = instance.process.testbed;
  const { dependencies } = file;
  const { triggered, name, valve } = instance;
  const isServerError = (triggered?.response?.status ?? 0) >= 500;
  // Other invariants say for themselves what the program must have done.
  const exitsBadly = Boolean(instance.program.exitCode) && reliesOnSerial(file);
  if (!isServerError && !exitsBadly) return undefined;
  const stub = valve.trace.exchanges.findLast(
    ({ channel, request }) =>
      request.http &&
      dependencies[channel]?.type !== 'smtp' &&
      dependencies[channel]?.url === undefined,
  )?.channel;
  return {
    code: 'program-crashed',
    message: `instance ${name} fails even when it runs alone (${instance.summary})`,
    hint:
      stub === undefined
        ? 'Its output is in the run folder. Correct the program, its data or its trigger.'
        : `If the program needs another answer from the stub, write under "dependencies": ${stub}: { type: http, respond: { body: { id: 1 } } }`,
  };
}

/** A request under `after` that is always refused shows nothing. @param instances of a serial run */
export function failingAfter(
  { file, redact }: Testbed,
  instances: readonly Instance[],
): AppProblem | undefined {
  const sent = instances.flatMap(({ afters }) => [...afters.values()]);
  const index = (file.app.after ?? []).findIndex((_, at) =>
    sent.every((asides) => asides[at]?.result.ok === false && asides[at].exchanges.length === 0),
  );
  const [step, result] = [file.app.after?.[index], sent[0]?.[index]?.result];
  if (step === undefined || result === undefined) return undefined;
  return {
    code: 'invariant-unchecked',
    message: `after step ${index + 1} (${actionText(step)}) read no data, and failed with ${resultText(result, redact)}`,
    hint: 'Correct its path and its credentials, or remove it.',
  };
}

/** Invariants over data that the program never changes would pass under any fault. */
export function missingWork(
  { invariants }: AppFile,
  exchanges: readonly Exchange[],
  instance: Instance,
  { scope, lockNames }: Omit<LockModel, 'profile'>,
  needsLock = false,
): AppProblem | undefined {
  const writes = exchanges.filter(
    (one) =>
      (changedData(one, scope) &&
        !one.request.transactional &&
        (one.lockEffect === undefined || one.tableUse?.writesLease === true)) ||
      // A GET may have side effects.
      (one.request.http !== undefined && one.reply?.status === 'accepted'),
  );
  const hint =
    'Declare the servers that it writes to under "dependencies", and give it work to do in "prepare" or "setup". Writes to local files, as with SQLite, cannot be tested.';
  const idle = invariants.find(
    ({ sql }) => sql !== undefined && !writes.some(({ channel }) => channel === sql.on),
  )?.sql;
  if (idle !== undefined) {
    return {
      code: 'no-work',
      message: `invariant ${idle.name} checks the dependency "${idle.on}", but the program changed nothing there (${instance.summary})`,
      hint,
    };
  }
  if (invariants.length === 0) {
    const message = 'there is nothing to check: no lock was recognized, and all data is ignored';
    const remedy = 'Remove "*" from "ignore", or add an invariant.';
    return lockNames.length > 0 ? undefined : { code: 'no-work', message, hint: remedy };
  }
  if (writes.some(({ occurrence }) => occurrence > 0 || !needsLock)) return undefined;
  return {
    code: 'no-work',
    message: `fencepost saw no data writes from the program${needsLock ? ' while the program held the lock' : ''} (${instance.summary})`,
    hint: lockNames.length > 0 ? `${hint} ${lockOnlyHint}` : hint,
  };
}

/** @throws {Inconclusive} */
export function requireNone([violation]: readonly Violation[], situation: string): void {
  if (violation === undefined) return;
  const rows = violation.rows?.[0] === undefined ? '' : ` (${JSON.stringify(violation.rows[0])})`;
  throw new Inconclusive(
    'baseline-violation',
    `${violation.invariant} is violated ${situation}: ${violation.detail}${rows}`,
    'It must be satisfied after one run, and after two in either order. Correct the invariant, the data in "setup", or the program.',
  );
}
