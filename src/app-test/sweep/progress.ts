/** What the user sees before the report: a line with the trials done and the time left, and notes. */
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import type { TrialReport } from '../../chaos/model/app-report.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { failures } from '../../chaos/result/trial.ts';
import type { Concurrency } from './concurrency.ts';
import type { TrialForecast, TrialsLeft } from './trial-forecast.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { redactor } from '../../base/domain/redactor.ts';

interface TrialTimes {
  ms: number;
  trials: number;
}

/** What the estimate assumes about a fault until one of its trials has run. */
export interface ExpectedCosts {
  /** The time that the servers add to a trial. */
  readonly outageMs: (fault: AppFaultName) => number;
  /** The time that a real pause adds. */
  readonly pauseMs: number;
  /** The work that the command does after these trials. */
  readonly laterMs: number;
}

/** Fewer trials say little about the rest. */
const minTrialsForEstimate = 5;

export function roughDuration(ms: number): string {
  return formatDuration(Math.ceil(ms / 1000 || 1) * 1000);
}

export class TrialProgress {
  /** What is happening now. */
  activity = '';
  readonly #sets: Pick<Concurrency<unknown>, 'counts'>;
  readonly #forecast: TrialForecast;
  readonly #violated = new Set<string>();
  /** The time of the finished trials of each fault, on all sets, with their repetitions, but without real pauses. */
  readonly #times = new Map<AppFaultName, TrialTimes>();
  readonly #costs: ExpectedCosts;
  /** Undefined until a trial has run. The time of the first includes the start of the program. */
  #finishedMs: number | undefined;
  #doneCount = 0;
  /** The trials of earlier runs, which took no time. */
  #savedCount = 0;

  constructor(forecast: TrialForecast, sets: Pick<Concurrency<unknown>, 'counts'>, costs: ExpectedCosts) {
    this.#sets = sets;
    this.#forecast = forecast;
    this.#costs = costs;
  }

  finish(trial: FinishedTrial, nowMs: number): void {
    const { report } = trial;
    this.#forecast.finish(trial);
    this.#doneCount += 1;
    if (report.savedBy === undefined) this.#addTime(report, nowMs);
    else this.#savedCount += 1;
    for (const { invariant, tolerated } of report.violations)
      if (tolerated === undefined) this.#violated.add(`${report.fault} ${invariant}`);
  }

  text(): string {
    const { left, isExact } = this.#forecast;
    const done = this.#doneCount;
    const total = left.reduce((sum, { trials, realPauses }) => sum + trials + realPauses, done);
    const leftMs = this.#durationMs(left) + this.#costs.laterMs;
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

  #durationMs(left: readonly TrialsLeft[]): number {
    let [trialsMs, pausesMs] = [0, 0];
    for (const { fault, trials, realPauses } of left) {
      const trialMs = this.#trialMsOf(fault);
      trialsMs += trials * trialMs;
      pausesMs += realPauses * (trialMs + this.#costs.pauseMs);
    }
    const { pause: pauseCount, expectedActive: expectedCount } = this.#sets.counts;
    return pauseCount === 0
      ? (trialsMs + pausesMs) / expectedCount
      : Math.max(trialsMs / expectedCount, pausesMs / pauseCount);
  }

  #addTime({ fault, variant }: TrialReport, nowMs: number): void {
    const isPause = variant === 'real-pause';
    // It has delayed no other trial, so the time since the last one belongs to the next.
    if (isPause && this.#sets.counts.pause > 0) return;
    const sinceMs = this.#finishedMs;
    this.#finishedMs = nowMs;
    if (sinceMs === undefined || isPause) return;
    const times = getOrInsert(this.#times, fault, () => ({ ms: 0, trials: 0 }));
    times.ms += (nowMs - sinceMs) * this.#sets.counts.active;
    times.trials += 1;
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
