/** `checklist --collect`: audits the servers, and runs what has no current result. */
import {
  withServices,
  type SavedEvidence,
  type ServiceEvidence,
} from '../../checklist/evidence.ts';
import { judgeChecklist } from '../../checklist/judge.ts';
import { observedLeaseMs, observedLocks } from '../../checklist/observed.ts';
import type { Checklist } from '../../model/checklist.ts';
import { decisionSpan, isDecided } from '../../reports/decision.ts';
import { exitCodes, TargetError, type ExitCode } from '../../../base/domain/errors.ts';
import { traitsOf } from '../../../chaos/fault-table/table.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { reportError } from '../../../cli/exit.ts';
import type { Io } from '../../../cli/io.ts';
import { serverNameOf } from '../../../cli/runs/write-check.ts';
import { runServerNames } from '../../../scenario-run/commands/run/written-servers.ts';
import { run } from '../../../scenario-run/commands/run/run.ts';
import type { TestOptions } from '../../../app-test/commands/test/options.ts';
import { runTest } from '../../../app-test/commands/test/run.ts';
import { auditChosenServers } from './collect-audit.ts';
import {
  hasCurrentTrials,
  isUnfitForLab,
  subjectsOf,
  leftFault,
  stepsOf,
  type Collection,
  type CollectSubject,
  type CollectStep,
} from './collect-plan.ts';
import { forecastLines } from './forecast.ts';
import type { ChecklistOptions } from './options.ts';
import { unfitForLabText } from './remedy.ts';
import { impossibleFaultsOf } from './saved-runs.ts';

/** The checklist itself reports these. */
const verdictCodes: readonly ExitCode[] = [exitCodes.ok, exitCodes.violated];
/** Of a trial whose fault is not proven. */
const maxAttempts = { lab: 3, chosen: 2 } as const;

/** @returns the exit code of a step that gave no verdict, if any */
export async function collect(
  checklist: Checklist,
  read: () => Promise<SavedEvidence>,
  options: ChecklistOptions,
  io: Io,
): Promise<ExitCode | undefined> {
  const endsAtMs = performance.now() + (options.deadline ?? Infinity);
  const current = async (): Promise<ServiceEvidence> => withServices(checklist, await read());
  const servers = await auditChosenServers(options, await current(), io);
  const collection = { checklist, servers, options, evidence: await current() };
  const impossible = await impossibleFaultsOf(servers.kind);
  const codes: ExitCode[] = [];
  let forecast: Promise<void> | undefined;
  const forecastOnce = (): Promise<void> => (forecast ??= printForecast(collection, io));
  for (const [subject, step] of allSteps(collection, io)) {
    await forecastOnce();
    const leftMs = Math.floor(endsAtMs - performance.now());
    if (leftMs <= 0) {
      io.err('fencepost: --deadline was reached; run the same command to continue\n');
      return exitCodes.inconclusive;
    }
    io.err(`fencepost: ${printable(`${subject.file}: ${stepText(step, impossible)}`)}\n`);
    const { code, mayNeedOwnServers } = await endOf(
      runStep(subject, { ...step, leftMs }, collection, io),
      io,
    );
    const before = collection.evidence;
    collection.evidence = await current();
    if (leftFault(code, before, collection.evidence)) return exitCodes.undo;
    if (io.signal.aborted) return exitCodes.interrupted;
    // The audit must not judge by an assumed lease, or without a lock, once a test has seen the real ones.
    if (hasSeenMore(before, collection)) await auditChosenServers(options, collection.evidence, io);
    const hasTimeLeft = performance.now() < endsAtMs;
    const isUnfit = mayNeedOwnServers && hasTimeLeft && isUnfitForLab(subject, step, collection);
    if (isUnfit) io.err(unfitForLabText(subject, step, options));
    codes.push(isUnfit ? exitCodes.inconclusive : code);
  }
  return codes.find((code) => !verdictCodes.includes(code));
}

async function printForecast(collection: Collection, io: Io): Promise<void> {
  const lines = (await forecastLines(collection)).map((line) => `  - ${printable(line)}\n`);
  if (lines.length > 0) io.err(`fencepost: besides the tests, you will need:\n${lines.join('')}`);
}

/** Announces a decided "Do not ship" before the next step, and ends there without `--keep-going`. */
function* allSteps(
  collection: Collection,
  io: Io,
): Iterable<readonly [CollectSubject, CollectStep]> {
  const { keepGoing = false, testsOnly } = collection.options;
  let isAnnounced = false;
  for (const subject of subjectsOf(collection)) {
    let isCurrent = true;
    for (const step of stepsOf(subject, collection)) {
      const report = judgeChecklist(collection.checklist, collection.evidence, testsOnly);
      if (!isAnnounced && isDecided(report)) {
        const next = keepGoing ? 'going on' : 'stopped; add --keep-going to collect the rest';
        io.err(`fencepost: ${printable(decisionSpan(report).text)}\nfencepost: ${next}\n`);
        if (!keepGoing) return;
        isAnnounced = true;
      }
      isCurrent = false;
      yield [subject, step];
    }
    if (isCurrent) io.err(`fencepost: ${printable(subject.file)}: its saved result is current\n`);
  }
  if (!keepGoing && leftFaultsOut(collection))
    io.err('fencepost: stopped at a violation; add --keep-going to test the other faults\n');
}

/** Whether a violation has ended a test before all its faults had a result. */
function leftFaultsOut(collection: Collection): boolean {
  const { checklist, evidence, options } = collection;
  const whole = { ...collection, options: { ...options, keepGoing: true as const } };
  return (
    isDecided(judgeChecklist(checklist, evidence, options.testsOnly)) &&
    subjectsOf(whole).some((subject) => [...stepsOf(subject, whole)].length > 0)
  );
}

function hasSeenMore(before: ServiceEvidence, { options, evidence }: Collection): boolean {
  const seen = (one: ServiceEvidence): string =>
    [observedLeaseMs(one), ...observedLocks(one).map(({ ref }) => ref.name)].join();
  return options.lab !== true && seen(evidence) !== seen(before);
}

/** The code may require the team's account or data, or this machine may lack a server. Overload is no such reason. */
async function endOf(
  step: Promise<ExitCode>,
  io: Io,
): Promise<{ readonly code: ExitCode; readonly mayNeedOwnServers: boolean }> {
  try {
    const code = await step;
    return { code, mayNeedOwnServers: !verdictCodes.includes(code) };
  } catch (error) {
    const mayNeedOwnServers = error instanceof TargetError && error.code !== 'lab-not-ready';
    return { code: reportError(error, io), mayNeedOwnServers };
  }
}

/** @param impossible the test is given these faults too, so that its result says why they were skipped */
function stepText(
  { isInLab, faults, trials, isForAudit }: CollectStep,
  impossible: readonly string[],
): string {
  if (isForAudit) return 'running without a fault, to show its lock to the audit';
  const items = (faults?.filter((fault) => !impossible.includes(fault)) ?? trials)?.join(', ');
  return `running ${isInLab ? 'in the lab' : 'on your servers'}${items === undefined ? '' : `: ${items}`}`;
}

/** Without the options that name the team's servers, or permit faults on them. */
function inLab(options: ChecklistOptions): ChecklistOptions {
  const { runs, output, connectTimeout, timeout, config, conventions, allowWrites } = options;
  const { maxPoints, maxPairs, isolation } = options;
  return {
    lab: true,
    isolation,
    runs,
    output,
    connectTimeout,
    timeout,
    ...(config !== undefined && { config }),
    ...(conventions !== undefined && { conventions }),
    ...(allowWrites && { allowWrites }),
    ...(maxPoints !== undefined && { maxPoints }),
    ...(maxPairs !== undefined && { maxPairs }),
  };
}

/** Its report goes to standard error, because the output is the checklist. */
function runStep(
  { file, column, isApplication }: CollectSubject,
  step: CollectStep & { readonly leftMs: number },
  collection: Collection,
  io: Io,
): Promise<ExitCode> {
  const { isInLab, leftMs } = step;
  const { options } = collection;
  const { kind = '' } = collection.servers;
  const out = (text: string): Promise<void> => {
    io.err(text);
    return Promise.resolve();
  };
  const stepIo = { ...io, out, tell: out };
  const common = {
    ...(isInLab ? inLab(options) : options),
    ...(Number.isFinite(leftMs) && { deadline: leftMs }),
    out: options.runs,
    output: 'table',
  } as const;
  if (!isApplication) {
    // The other names are the dependencies of application files.
    const allowWrites = (options.allowWrites ?? []).filter((word) =>
      runServerNames.includes(serverNameOf(word)),
    );
    const settings = { allowWrites, matrix: column ?? kind, repeat: 1, controls: true };
    return run([file], { ...common, ...settings }, stepIo);
  }
  // Some faults are only for scenarios.
  const allow = common.allow?.filter((one) => traitsOf(one).test !== undefined);
  const selection = selectionOf(step, options);
  const settings = testSettings(step, collection);
  return runTest(file, { ...common, ...(allow && { allow }), ...selection, ...settings }, stepIo);
}

function selectionOf(
  { faults = [], trials, isForAudit }: CollectStep,
  { keepGoing }: ChecklistOptions,
): Partial<TestOptions> {
  if (trials) return { only: trials.join() };
  return {
    fault: faults,
    ...(isForAudit && { list: true }),
    ...(!keepGoing && { failFast: true }),
  };
}

function testSettings(
  { isInLab, laterTrials = 0 }: CollectStep,
  collection: Collection,
): Pick<TestOptions, 'lockSystem' | 'primaryName' | 'jobs' | 'collecting'> {
  const { kind = '', primaryName } = collection.servers;
  return {
    lockSystem: kind,
    primaryName,
    jobs: isInLab ? collection.options.jobs : 1,
    collecting: {
      laterTrials,
      maxAttempts: maxAttempts[isInLab ? 'lab' : 'chosen'],
      likeliestFirst: true,
      isCurrent: (earlier) => hasCurrentTrials(earlier, collection),
    },
  };
}
