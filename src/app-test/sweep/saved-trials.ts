/** Saves each trial when it ends, and supplies those that earlier runs of the same test have saved. */
import { createHmac, randomBytes } from 'node:crypto';
import { posix, relative } from 'node:path';
import { addToTrialLog, type TrialLog } from '../../chaos/store/trial-log.ts';
import type { TrialReport, TrialSpec } from '../../chaos/model/app-report.ts';
import { trialId } from '../../chaos/model/trial-names.ts';
import { isUntested } from '../../chaos/result/trial.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { FinishedTrial } from '../strategies/strategy.ts';
import type { Secrets } from '../testbed/secrets.ts';
import { Interleaving, type SavedInterleaving } from '../traffic/interleaving.ts';
import { applyTolerate, type TolerateEntry } from '../verdict/tolerance.ts';

/** What a result depends on, besides the settings of the whole test. */
export interface TrialKey extends Pick<Baseline, 'operations' | 'namedFaults'> {
  readonly plan: TrialSpec;
  /** It repeats a violation with natural expiry. */
  readonly isConfirmation: boolean;
}

interface Entry {
  readonly key: string;
  readonly trial: Omit<FinishedTrial, 'interleaving'>;
  readonly interleaving?: SavedInterleaving | undefined;
  /** Nothing outside the trial casts doubt on a pass. */
  readonly isSound: boolean;
}

export class SavedTrials {
  readonly #folder: string;
  readonly #earlier = new Map<string, Entry>();
  /** With a plain digest, a reader could guess the values that a query returned. */
  readonly #digestKey = randomBytes(16);

  /**
   * @param folder that of this run
   * @param logs those of runs with the same code and settings
   * @param tolerate the entries of the file as it is now
   */
  constructor(folder: string, logs: readonly TrialLog[], tolerate: readonly TolerateEntry[] = []) {
    this.#folder = folder;
    const byAge = logs.toSorted((a, b) => a.header.startedAt.localeCompare(b.header.startedAt));
    for (const log of byAge) {
      const toleratesMore = toleratedPairs(tolerate).some(
        (one) => log.header.tolerated?.includes(one) !== true,
      );
      // The settings include the version of fencepost, so the entries have this form.
      for (const entry of log.entries as readonly Entry[]) {
        const report = borrowedReport(reportUnder(tolerate, entry.trial), log, folder);
        const trial = { ...entry.trial, report };
        // The report does not say which invariant a violation had if it did not repeat.
        const mayBeAccepted = toleratesMore && report.problem?.code === 'not-repeated';
        if (isWorthSaving(trial, entry.isSound) && !mayBeAccepted)
          this.#earlier.set(entry.key, { ...entry, trial });
      }
    }
    this.#dropUntestedFaults();
  }

  /** If no trial of a fault reached its point, the test cannot pass until one does. */
  #dropUntestedFaults(): void {
    const reports = [...this.#earlier.values()].map(({ trial }) => trial.report);
    const tested = new Set(reports.filter((one) => !isUntested(one)).map(({ fault }) => fault));
    for (const [key, { trial }] of this.#earlier)
      if (!tested.has(trial.report.fault)) this.#earlier.delete(key);
  }

  get earlierCount(): number {
    return this.#earlier.size;
  }

  has(key: TrialKey): boolean {
    return this.#earlier.size > 0 && this.#earlier.has(keyText(key));
  }

  find(key: TrialKey): FinishedTrial | undefined {
    const entry = this.#earlier.get(keyText(key));
    if (entry === undefined) return undefined;
    const interleaving = entry.interleaving && new Interleaving(entry.interleaving);
    return { ...entry.trial, interleaving };
  }

  /** @param isSound nothing outside the trial casts doubt on a pass */
  add(key: TrialKey, finished: FinishedTrial, isSound: boolean, secrets: Secrets): void {
    const { interleaving, ...trial } = finished;
    if (!isWorthSaving(finished, isSound)) return;
    const entry: Entry = {
      key: keyText(key),
      isSound,
      trial: secrets.hideInNames(trial),
      interleaving: interleaving?.toSaved((result) =>
        createHmac('sha256', this.#digestKey).update(result).digest('base64'),
      ),
    };
    addToTrialLog(this.#folder, entry);
  }
}

export function toleratedPairs(entries: readonly TolerateEntry[]): readonly string[] {
  return entries.flatMap(({ invariant, fault }) =>
    [invariant].flat().map((name) => `${name} ${fault}`),
  );
}

function reportUnder(
  tolerate: readonly TolerateEntry[],
  { report, tolerance }: Entry['trial'],
): TrialReport {
  if (tolerance === undefined || report.violations.length === 0) return report;
  const { violations, note, problem } = applyTolerate(report.violations, tolerate, tolerance);
  return { ...report, violations, note: report.note ?? note, problem: report.problem ?? problem };
}

function isWorthSaving(trial: FinishedTrial, isSound: boolean): boolean {
  return showsViolation(trial.report) || (isSound && isSettled(trial));
}

/** A fault that the user has named is tested more strictly. */
function keyText({ plan, operations, namedFaults, isConfirmation }: TrialKey): string {
  return [
    trialId({ ...plan, operations }),
    ...(namedFaults.includes(plan.fault) ? ['named'] : []),
    ...(isConfirmation ? ['confirmation'] : []),
  ].join(' ');
}

/** Another attempt could hide it. */
function showsViolation({ violations, problem }: TrialReport): boolean {
  return (
    violations.some(({ tolerated }) => tolerated === undefined) || problem?.code === 'not-repeated'
  );
}

function isSettled({ report: { outcome, problem, dropped }, keptState }: FinishedTrial): boolean {
  return outcome !== 'inconclusive' && problem === undefined && !dropped && keptState !== true;
}

/** Its files stay in the folder of the run that made them. */
function borrowedReport(report: TrialReport, log: TrialLog, ownFolder: string): TrialReport {
  const { runId, startedAt } = log.header;
  const pathOf = (file: string): string => posix.join(relative(ownFolder, log.folder), file);
  return {
    ...report,
    savedBy: { runId, startedAt },
    ...(report.record !== undefined && { record: pathOf(report.record) }),
    instances: report.instances.map((one) => ({ ...one, log: pathOf(one.log) })),
  };
}
