/** What the user sees before the report: a line with the trials done and the time left, and notes. */
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import type { TrialReport } from '../../chaos/model/app-report.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { failures } from '../../chaos/result/trial.ts';
import { distinctPairs } from './distinct-trials.ts';
import { redactor } from '../../base/domain/redactor.ts';

interface FaultCounts {
  /** The trials that are known so far. */
  planned: number;
  done: number;
  /** The pairs that the finished trials call for. Undefined once they are part of `planned`. */
  pairs: number | undefined;
}

interface TrialTimes {
  readonly ms: number;
  readonly trials: number;
}

/** What the estimate assumes about a fault until one of its trials has run. */
export interface ExpectedCosts {
  /** The time that the servers add to a trial. */
  readonly outageMs: (fault: AppFaultName) => number;
  /** Whether each point can form a pair with every other. */
  readonly hasAllPairs: (fault: AppFaultName) => boolean;
  /** The work that the command does after these trials. */
  readonly laterMs: number;
}

const noCosts: ExpectedCosts = { outageMs: () => 0, hasAllPairs: () => false, laterMs: 0 };

/** Fewer trials say little about the rest. */
const minTrialsForEstimate = 5;

export function roughDuration(ms: number): string {
  return formatDuration(Math.ceil(ms / 1000 || 1) * 1000);
}

/** The real pauses of a fault run beside its other trials, and take longer, so they are counted apart. */
export function seriesOf({ fault, variant }: Pick<TrialReport, 'fault' | 'variant'>): string {
  return variant === 'real-pause' ? `${fault}:${variant}` : fault;
}

export class TrialProgress {
  /** What is happening now. */
  activity = '';
  readonly #counts = new Map<AppFaultName, FaultCounts>();
  readonly #violated = new Set<string>();
  readonly #maxPairs: number;
  /** The time of the finished trials of each fault, with their repetitions. */
  readonly #times = new Map<AppFaultName, TrialTimes>();
  #hasTimedTrial = false;
  readonly #costs: ExpectedCosts;
  #finishedMs: number;
  /** The trials of earlier runs, which took no time. */
  #savedCount = 0;

  constructor(maxPairs: number, nowMs: number, costs = noCosts) {
    this.#costs = costs;
    this.#maxPairs = maxPairs;
    this.#finishedMs = nowMs;
  }

  /** @param expectsPairs the results of these trials may call for pairs */
  plan(fault: AppFaultName, trials: number, expectsPairs: boolean): void {
    const { done = 0, pairs: known = 0 } = this.#counts.get(fault) ?? {};
    const pairs = expectsPairs && this.#maxPairs > 0 ? known : undefined;
    this.#counts.set(fault, { planned: done + trials, done, pairs });
  }

  /** @param left the trials of its batch that are still expected to run */
  finish({ report, outcome }: FinishedTrial, nowMs: number, left: number): void {
    const series = seriesOf(report);
    if (report.savedBy === undefined) this.#addTime(series, nowMs);
    else this.#savedCount += 1;
    const counts = this.#counts.get(series);
    if (counts === undefined) return;
    counts.done += 1;
    counts.planned = counts.done + left;
    if (counts.pairs !== undefined && report.variant === undefined)
      counts.pairs += outcome.pairs?.length ?? 0;
    for (const { invariant, tolerated } of report.violations)
      if (tolerated === undefined) this.#violated.add(`${report.fault} ${invariant}`);
  }

  text(): string {
    const counts = [...this.#counts.values()];
    const done = counts.reduce((sum, one) => sum + one.done, 0);
    const left = [...this.#counts].map(([fault, one]) => ({
      trials: one.planned + this.#expectedPairs(fault, one) - one.done,
      trialMs: this.#trialMsOf(fault),
    }));
    const total = left.reduce((sum, { trials }) => sum + trials, done);
    const isExact = this.#maxPairs < Infinity && counts.every(({ pairs }) => pairs === undefined);
    const leftMs = left.reduce((sum, one) => sum + one.trials * one.trialMs, this.#costs.laterMs);
    const timed = done - this.#savedCount;
    const parts = [
      done < minTrialsForEstimate && !isExact
        ? amount(done, 'trial')
        : `${done}/${isExact ? '' : '~'}${total} trials`,
      amount(this.#violated.size, 'violation'),
      ...(timed < minTrialsForEstimate || leftMs === 0
        ? []
        : [`about ${roughDuration(leftMs)} left`]),
    ];
    return [parts.join(', '), this.activity].filter(Boolean).join(' · ');
  }

  #addTime(fault: AppFaultName, nowMs: number): void {
    const gapMs = nowMs - this.#finishedMs;
    this.#finishedMs = nowMs;
    const { ms = 0, trials = 0 } = this.#times.get(fault) ?? {};
    // The time of the first trial includes the start of the program.
    if (this.#hasTimedTrial) this.#times.set(fault, { ms: ms + gapMs, trials: trials + 1 });
    this.#hasTimedTrial = true;
  }

  /** The mean of the fault's own trials. Until it has one, the mean of the faults without outages. */
  #trialMsOf(fault: AppFaultName): number {
    const own = this.#times.get(fault);
    if (own !== undefined) return own.ms / own.trials;
    const others = [...this.#times].flatMap(([one, times]) =>
      this.#costs.outageMs(one) === 0 ? times : [],
    );
    const sumOf = (key: keyof TrialTimes): number => others.reduce((sum, one) => sum + one[key], 0);
    return sumOf('ms') / Math.max(1, sumOf('trials')) + this.#costs.outageMs(fault);
  }

  #expectedPairs(fault: AppFaultName, { planned, done, pairs }: FaultCounts): number {
    const maxPairs = this.#maxPairs;
    if (pairs === undefined) return 0;
    if (done === 0 && this.#costs.hasAllPairs(fault)) return Math.min(maxPairs, planned ** 2);
    const limit = Math.min(maxPairs, fault === 'overlap' ? distinctPairs(planned) : Infinity);
    return Math.min(limit, Math.round((planned * pairs) / Math.max(1, done)));
  }
}

/** Prints notes without the secrets that they may quote. */
export class LiveNotes {
  readonly #testbed: Testbed;

  constructor(testbed: Testbed) {
    this.#testbed = testbed;
  }

  add(topic: string, text: string | undefined): void {
    if (text === undefined) return;
    const { onNote, secrets } = this.#testbed;
    onNote?.(redactor.message(secrets.hideInNames(text)), topic);
  }

  addFindings(trial: TrialReport): void {
    for (const { invariant, summary, detail } of trial.shared === true ? [] : failures([trial]))
      this.add(
        `${trial.fault} ${invariant}`,
        `${trial.id} violated ${invariant}: ${summary ?? detail}`,
      );
  }
}
