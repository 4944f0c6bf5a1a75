/** Compares the table of `fencepost run core`, cell by cell, with that of the model. */
import type { AppReport } from '../../../../src/chaos/model/app-report.ts';
import { countedTest, invariantResults } from '../../../../src/chaos/result/invariant-results.ts';
import type { Job } from './job.ts';
import { Model, type Ordering, type Situation } from './model.ts';

/** The worst comes first. `undecided`: no cell is wrong, but a cell has no verdict, or the exit code is 3. */
export const scores = ['false pass', 'false violation', 'undecided', 'agreed'] as const;
export type Score = (typeof scores)[number];

interface Cell {
  readonly invariant: string;
  readonly situation: Situation;
  /** The first ordering of the model that violates it. */
  readonly counterexample: Ordering | undefined;
  /** What the table shows. */
  readonly shown: string;
}

export interface Scored {
  readonly score: Score;
  readonly isFaulty: boolean;
  readonly differences: readonly string[];
}

export function isFaultyIn(job: Job, columns: readonly Situation[]): boolean {
  const model = new Model(job);
  return columns.some((one) => model.everyOutcome(one).some(({ violated }) => violated.length > 0));
}

/** @param endsEarly the run had `--fail-fast`, so only its exit code and its violated cells count */
export function scoreReport(
  job: Job,
  columns: readonly Situation[],
  report: AppReport,
  endsEarly = false,
): Scored {
  const cells = cellsOf(job, columns, report).filter(
    ({ shown }) => !endsEarly || shown === 'violated',
  );
  const isFaulty = isFaultyIn(job, columns);
  const differences = [
    ...cells.map((cell) => ({ score: scoreOfCell(cell), text: cellText(cell) })),
    {
      score: scoreOfExit(report.exitCode, isFaulty),
      text: [`exit ${report.exitCode}`, ...new Set(report.problems.map(({ code }) => code))].join(
        ', ',
      ),
    },
  ].filter(({ score }) => score !== 'agreed');
  const score = scores.find((one) => differences.some((other) => other.score === one)) ?? 'agreed';
  return { score, isFaulty, differences: differences.map(({ text }) => text) };
}

function cellsOf(job: Job, columns: readonly Situation[], report: AppReport): readonly Cell[] {
  const table = invariantResults([countedTest(report)]);
  const model = new Model(job);
  return columns.flatMap((situation) => {
    const outcomes = model.everyOutcome(situation);
    return model.invariants.map((invariant) => {
      const cell = table.find((one) => one.invariant === invariant && one.fault === situation);
      const isHeldSoFar = cell?.result === 'held' && cell.isPartial;
      return {
        invariant,
        situation,
        counterexample: outcomes.find(({ violated }) => violated.includes(invariant)),
        shown: isHeldSoFar ? 'held so far' : (cell?.obstacle ?? cell?.result ?? 'missing'),
      };
    });
  });
}

function scoreOfCell({ counterexample, shown }: Cell): Score {
  if (shown === 'held') return counterexample === undefined ? 'agreed' : 'false pass';
  if (shown === 'violated') return counterexample === undefined ? 'false violation' : 'agreed';
  return 'undecided';
}

function scoreOfExit(exitCode: number, isFaulty: boolean): Score {
  if (exitCode === 0) return isFaulty ? 'false pass' : 'agreed';
  if (exitCode === 1) return isFaulty ? 'agreed' : 'false violation';
  return 'undecided';
}

function cellText({ invariant, situation, counterexample, shown }: Cell): string {
  const cell = `${invariant} under ${situation} is ${shown}`;
  if (counterexample === undefined) return `${cell}, and holds in the model`;
  const { sentByA, sentByB, pauseMs } = counterexample;
  const pause = pauseMs > 0 ? ' in a real pause' : '';
  return `${cell}, and is violated${pause} after ${sentByA} requests of A and ${sentByB} of B`;
}
