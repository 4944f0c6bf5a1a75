/** What the user sees before the report: a line with the trials done and the time left, and notes. */
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import type { TrialReport } from '../../chaos/model/app-report.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { failures } from '../../chaos/result/trial.ts';
import type { TrialForecast, TrialsLeft } from './trial-forecast.ts';
import { totalOf } from './trial-times.ts';
import { redactor } from '../../base/domain/redactor.ts';

/** Fewer trials say little about the rest. */
const minTrialsForEstimate = 5;

export function roughDuration(ms: number): string {
  return formatDuration(Math.ceil(ms / 1000 || 1) * 1000);
}

export class TrialProgress {
  /** What is happening now. */
  activity = '';
  readonly #forecast: TrialForecast;
  readonly #timeLeftMs: (left: readonly TrialsLeft[]) => number;
  readonly #violated = new Set<string>();
  #doneCount = 0;
  /** Without the trials of earlier runs, which took no time. */
  #timedCount = 0;

  constructor(forecast: TrialForecast, timeLeftMs: (left: readonly TrialsLeft[]) => number) {
    this.#forecast = forecast;
    this.#timeLeftMs = timeLeftMs;
  }

  finish(trial: FinishedTrial): void {
    const { report } = trial;
    this.#forecast.finish(trial);
    this.#doneCount += 1;
    if (report.savedBy === undefined) this.#timedCount += 1;
    for (const { invariant, tolerated } of report.violations)
      if (tolerated === undefined) this.#violated.add(`${report.fault} ${invariant}`);
  }

  text(): string {
    const { left, isExact } = this.#forecast;
    const done = this.#doneCount;
    const total = done + totalOf(left, 'trials') + totalOf(left, 'realPauses');
    const leftMs = this.#timedCount < minTrialsForEstimate ? 0 : this.#timeLeftMs(left);
    const parts = [
      done < minTrialsForEstimate && !isExact
        ? amount(done, 'trial')
        : `${done}/${isExact ? '' : '~'}${total} trials`,
      amount(this.#violated.size, 'violation'),
      ...(leftMs === 0 ? [] : [`about ${roughDuration(leftMs)} left`]),
    ];
    return [parts.join(', '), this.activity].filter(Boolean).join(' · ');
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
