/** What the report of `run core` says about its situations. */
import { amount } from '../../base/domain/amount.ts';
import type { AppReport } from '../../chaos/model/app-report.ts';
import { situationsLegend } from '../../chaos/reports/invariant-table.ts';

/** The last lines of `run core`. Empty for any other test. */
export function coreLines({ origin, trials, problems }: AppReport): readonly string[] {
  if (origin?.isCore !== true || trials.length === 0) return [];
  if (problems.some(({ code }) => code === 'baseline-violation')) return [];
  const stops = new Set(trials.map(({ point }) => point.id));
  return [
    situationsLegend,
    `A was stopped at ${amount(stops.size, 'point')}.`,
    '"fencepost test" also looks for races, and for faults of the lock client.',
  ];
}
