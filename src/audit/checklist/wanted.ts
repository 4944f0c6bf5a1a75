/** Decides whether `--collect` must run a scenario or a test. */
import { judgeResult } from '../../domain/result/outcome.ts';
import { standings, type Standing } from './evidence.ts';
import type { CaseTrack } from './tracks.ts';
import { appFaultNames, isCustomFault, isServerFault } from '../../domain/faults/table.ts';
import { allFaults } from '../../domain/run/app-faults.ts';
import type { Omission } from '../../domain/result/result.ts';

export interface WantedRun {
  readonly name: string;
  /** Those of a test. Undefined for a scenario, which chooses its own. */
  readonly faults: readonly string[] | undefined;
}

/**
 * A current failure counts as collected too, because the same code would only fail again.
 * @param tracks newest first
 * @param standing of the servers on which it would run
 * @param allowed the faults of `--allow`
 */
export function isCollected(
  { name, faults }: WantedRun,
  tracks: readonly CaseTrack[],
  standing: Standing,
  allowed: readonly string[],
): boolean {
  const current = tracks.filter(
    (one) =>
      one.subject === name &&
      (one.code === 'program') === (faults !== undefined) &&
      one.outdated === undefined &&
      standings.indexOf(one.standing) >= standings.indexOf(standing),
  );
  const result = current[0]?.result;
  if (result === undefined) return false;
  const cases = result.cases.filter(({ subject }) => subject === name);
  if (!['passed', 'failed'].includes(judgeResult({ ...result, cases, omissions: [] }).outcome))
    return false;
  const isDecided = (fault: string): boolean =>
    current.some(
      (one) =>
        one.fault === fault &&
        (one.outcome === 'failed' || (one.outcome === 'passed' && !one.isPartial)),
    );
  const omissionOf = (fault: string): Omission | undefined =>
    result.omissions.find((one) => [fault, `${name}.${fault}`].includes(one.name));
  const selected =
    faults?.includes(allFaults) === true
      ? [...appFaultNames, ...allowed.filter(isCustomFault)]
      : (faults ?? []);
  const required = selected.filter((fault) => omissionOf(fault) === undefined);
  // An older report does not say whether a permission was missing, so the fault gets another try.
  const permitted = allowed.filter((fault) => {
    const omission = omissionOf(fault);
    return isServerFault(fault) && omission !== undefined && omission.lacksPermission !== false;
  });
  return [...required, ...permitted].every(isDecided);
}
