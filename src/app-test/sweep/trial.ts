/** Runs one trial: applies the actions of a strategy, and saves the record. */
import type { Exchange } from '../traffic/trace.ts';
import { mirroredPoint } from '../strategies/overlap.ts';
import { courseOf } from '../strategies/real-pause.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import { interleavingOf } from '../engine/interleaving-of.ts';
import { judgeAgainst, type TrialJudgement } from './judged-trial.ts';
import type { Basis } from '../engine/serial-runs.ts';
import { writeRunFile } from '../../chaos/store/run-folder.ts';
import type { AppProblem, TrialReport, TrialSpec } from '../../chaos/model/app-report.ts';
import { trialId } from '../../chaos/model/trial-names.ts';
import { toJsonText } from '../../base/platform/terminal/json.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { runPath, type Testbed } from '../testbed/testbed.ts';
import type { TrialFacts, TrialRecord } from '../record/trial.ts';
import { TrialExecutor, type TrialSettings } from '../engine/trial-executor.ts';
import { recordTrial } from '../engine/recorder.ts';
import { trialTimeline } from '../explain/timeline.ts';
import { hasOnlySerial, serialRules } from '../file/schema.ts';
import type { RequestObserver } from '../instance/instance.ts';
import { hasKeptState } from '../reuse/kept-state.ts';
import type { FinishedTrial, StrategyResult } from '../strategies/strategy.ts';
import { keepsAddresses, onLabServers, onServers } from './server-trials.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import { refusedRenewals } from '../verdict/renewals.ts';
import { withSerialInDoubt } from '../verdict/revisions.ts';
import { withCommentFrames } from '../locate/comments.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import { EventLoopLag } from '../../base/platform/event-loop-lag.ts';
import type { TrialTiming } from '../record/observation.ts';
import { play } from './play.ts';
import { lateEffects, lockIntervals } from './lock-timing.ts';
import { rulesUnder } from '../record/result.ts';
import { withoutOutput } from '../../base/domain/quoted-output.ts';
import { redactor } from '../../base/domain/redactor.ts';

export interface TrialOptions extends TrialSettings, Pick<TrialFacts, 'isStrict'> {
  /** `lock.maxLease`, unless an earlier trial has already violated it. */
  readonly maxLeaseMs?: number | undefined;
  readonly observer?: RequestObserver;
  /** It repeats a trial to read stacks, and must not replace the files of that trial. */
  readonly isReplay?: boolean;
  /** Temporary lock servers stand in for the user's. */
  readonly isInLab?: boolean | undefined;
}

/** It refers to all the traffic of the trial, so the scheduler keeps only the `FinishedTrial`. */
export interface ExecutedTrial extends FinishedTrial, Pick<TrialFacts, 'result'> {
  /**
   * Compares the trial with later serial runs, and replaces its saved record.
   * @param doubt why a difference from those runs decides nothing
   */
  readonly judgeAgain: (basis: Basis, doubt?: AppProblem) => TrialReport;
}

function folderOf(plan: TrialSpec, { naturalExpiry, isReplay = false }: TrialOptions): string {
  // CI artifact stores reject a colon in a file name.
  const name = trialId({ ...plan, operations: undefined }).replaceAll(':', '-');
  return `trials/${name}${naturalExpiry ? '-natural' : ''}${isReplay ? '-stacks' : ''}`;
}

/** Runs a trial on the testbed of the pool, with the processes that the pool may reuse. */
export async function runTrial(
  pool: KeptProcesses,
  baseline: Baseline,
  plan: TrialSpec,
  options: TrialOptions,
): Promise<ExecutedTrial> {
  const keepsProcesses = keepsAddresses(pool.testbed, plan.fault);
  if (!keepsProcesses) await pool.clear();
  if (options.isInLab === true)
    return onLabServers(pool.testbed, (ready) => execute(ready, baseline, plan, options));
  return onServers(pool.testbed, plan.fault, async (ready) => {
    if (!keepsProcesses) return execute(ready, baseline, plan, options);
    const needsNewProcesses = pool.beginsFault(plan.fault) || options.isFresh === true;
    if (needsNewProcesses) await pool.clear();
    else await (startsBLate(plan, baseline) ? pool.prepareOnlyA() : pool.prepare());
    return execute(ready, baseline, plan, { ...options, pool });
  });
}

/**
 * The tick of a running timer would wait in the proxy for the whole pause. A client such as Redlock then takes its new
 * lock for expired, so B would take over without doing any work.
 */
function startsBLate({ variant }: TrialSpec, { unit }: Baseline): boolean {
  return variant === 'real-pause' && !unit.canStandBy;
}

function execute(
  testbed: Testbed,
  baseline: Baseline,
  { fault, point, timing, variant, pair, target, delayMs }: TrialSpec,
  options: TrialOptions,
): Promise<ExecutedTrial> {
  const { operations } = baseline;
  const plan = { fault, point, timing, variant, pair, target, delayMs, operations };
  const startedMs = performance.now();
  const folder = folderOf(plan, options);
  const trial = new TrialExecutor(testbed, baseline, { ...options, fault: plan.fault, folder });
  trial.observer = options.observer;
  const beginsWithA = variant === 'same-process' || startsBLate(plan, baseline);
  return trial.run(beginsWithA ? ['A'] : ['A', 'B'], async () => {
    const { outcome, facts } = await playAndRecord(trial, plan, baseline, options);
    const judged = judgeAgainst(trial.basis, facts, trial);
    const originMs = trial.instances[0]?.startedMs ?? startedMs;
    const observed = {
      ...faultEffects(trial, plan),
      ...lockIntervals(judged.record),
      lateEffects: lateEffects(judged.record, baseline.profile),
      dropped: (outcome.dropped ?? outcome.disturbed) ? true : undefined,
      renewal: outcome.renewal,
      pausedMs: trial.pausedMs,
      isInLab: options.isInLab === true || undefined,
      unwritten: trial.unwritten.length > 0 ? trial.unwritten : undefined,
      record: runPath(testbed, `${folder}/record.json`),
      evidence: facts.evidence.map(({ source, fact, holds }) => ({ source, fact, holds })),
      instances: await trial.stop(),
      tookMs: Math.round(performance.now() - startedMs),
    } satisfies Partial<TrialReport>;
    const saveReport = ({ record, result }: TrialJudgement): TrialReport => {
      const timeline = trialTimeline(record, originMs, result.steps);
      const whole = { id: trialId(plan), ...plan, ...result, ...observed, ...timeline };
      saveRecord(testbed, whole, record, originMs);
      return withDetails(whole, testbed, trial.exchanges);
    };
    const report = saveReport(judged);
    const interleaving =
      baseline.channels && isOrderly(report, outcome, trial)
        ? interleavingOf(trial, baseline.channels)
        : undefined;
    return {
      report,
      outcome: isMirrored(baseline, interleaving) ? { ...outcome, pairs: [] } : outcome,
      lostRenewal: refusedRenewals(facts.requests, baseline.profile.lockRenewals).length > 0,
      keptState: hasKeptState(trial, baseline),
      skippedWait: trial.completion.hasSkippedWait,
      foundLateWork: trial.completion.hasFoundLateWork,
      course: isCoreFault(fault) ? courseOf(facts.requests, baseline) : undefined,
      interleaving,
      tolerance: judged.tolerance,
      result: facts.result,
      judgeAgain(basis, doubt) {
        const again = basis === trial.basis ? judged : judgeAgainst(basis, facts, trial);
        return saveReport({ ...again, result: withSerialInDoubt(again.result, doubt) });
      },
    };
  });
}

async function playAndRecord(
  trial: TrialExecutor,
  plan: TrialSpec,
  baseline: Baseline,
  { maxLeaseMs, isStrict }: TrialOptions,
): Promise<{ readonly outcome: StrategyResult; readonly facts: TrialFacts }> {
  const lag = new EventLoopLag();
  const outcome = await play(trial, plan, baseline).finally(() => lag.stop());
  const timing = timingOf(baseline, lag);
  const demands = demandsOn(plan.fault, baseline, trial.testbed.file);
  const record = completed(recordTrial(trial), outcome);
  return { outcome, facts: { ...record, timing, maxLeaseMs, isStrict, ...demands } };
}

function isMirrored(baseline: Baseline, interleaving: FinishedTrial['interleaving']): boolean {
  const mirrored = mirroredPoint(baseline);
  return mirrored !== undefined && interleaving?.coverageAt(mirrored.id)() === true;
}

function timingOf(baseline: Baseline, lag: EventLoopLag): TrialTiming {
  const { leaseMs, workMs, outwaitsLock } = baseline.profile;
  const limits = {
    timeoutMs: baseline.timeoutMs,
    waitTimeoutMs: baseline.waitTimeoutMs,
    maxLeftBehindMs: baseline.maxLeftBehindMs,
  };
  return {
    leaseMs,
    workMs,
    outwaitsLock,
    ...limits,
    lagMs: lag.stop(),
    stalledShare: lag.stalledShare,
  };
}

function demandsOn(
  fault: TrialSpec['fault'],
  { namedFaults }: Baseline,
  file: Testbed['file'],
): Pick<TrialFacts, 'tolerate' | 'needsSerialData' | 'mustRenew'> {
  const isUnchecked = hasOnlySerial(file) && rulesUnder(serialRules(file), [fault]).length === 0;
  return {
    mustRenew: file.lock.mustRenew,
    tolerate: file.tolerate.map(({ invariant, fault }) => ({ invariant, fault })),
    needsSerialData: isUnchecked && namedFaults.includes(fault) && !!testTraitsOf(fault).aborts,
  };
}

function faultEffects(
  trial: TrialExecutor,
  { variant, delayMs }: TrialSpec,
): Pick<TrialReport, 'expiry' | 'takeover' | 'delivered' | 'blocked' | 'isolation' | 'heldMs'> {
  const { fromMs = 0, toMs = performance.now() } = trial.actors.get('A')?.valve.hold ?? { toMs: 0 };
  const isLong = delayMs !== undefined || variant === 'gives-up' || variant === 'long-wait';
  return {
    heldMs: isLong ? Math.round(toMs - fromMs) : undefined,
    expiry: trial.expiry,
    takeover: trial.takeoverMs !== undefined,
    delivered: trial.actors.get('A')?.valve.delivered === true,
    blocked: trial.blocked,
    isolation: trial.serverFault?.isolation?.(),
  };
}

/** Whether the planned `overlap` schedule took place, in two processes. */
function isOrderly(
  { fault, variant, delayMs, problem }: TrialReport,
  { outcome, need }: StrategyResult,
  trial: TrialExecutor,
): boolean {
  const isPlain = fault === 'overlap' && (variant ?? delayMs) === undefined && need === undefined;
  return isPlain && outcome === 'passed' && problem === undefined && !trial.hasUnexplainedWait;
}

/** Adds what the strategy established. */
function completed(record: Omit<TrialFacts, 'ending'>, result: StrategyResult): TrialFacts {
  const { outcome, note, problem, need, countsAs, disturbed, unfinished } = result;
  const { evidence = [], exercised = [], observation, renewal } = result;
  return {
    ...record,
    ending: { outcome, note, problem, need, countsAs, disturbed, unfinished },
    evidence: [...record.evidence, ...evidence],
    observation,
    renewal,
    checked: [...exercised, ...record.checked],
  };
}

function saveRecord(
  { folder, secrets }: Testbed,
  { id, outcome, violations, record: name = '' }: TrialReport,
  record: TrialRecord,
  originMs: number,
): void {
  const times = /^(?:at|from|to|arrived|sent|replied|committed|snapshot|ended|unsubscribed)Ms$/;
  const whole = { schemaVersion: 1, id, outcome, ...record, violations };
  const relative = (key: string, value: unknown): unknown =>
    typeof value === 'number' && times.test(key) ? Math.round((value - originMs) * 10) / 10 : value;
  writeRunFile(
    folder,
    name,
    `${toJsonText(withoutOutput(secrets.hideInNames(whole)), relative)}\n`,
  );
}

const maxChars = 3000;

/** Adds what a reader needs to understand its failure without the run folder. */
function withDetails(
  trial: TrialReport,
  testbed: Testbed,
  exchanges: readonly Exchange[],
): TrialReport {
  const { file } = testbed;
  if (trial.outcome !== 'violated' && trial.outcome !== 'inconclusive') return trial;
  const queryOf = (name: string): string | undefined => {
    const query = file.invariants.find(({ sql }) => sql?.name === name)?.sql?.query;
    return query && redactor.message(query.trim()).slice(0, maxChars);
  };
  return {
    ...trial,
    steps: trial.steps && withCommentFrames(trial.steps, exchanges, testbed),
    violations: trial.violations.map((one) => ({ ...one, query: queryOf(one.invariant) })),
  };
}
