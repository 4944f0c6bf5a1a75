/** Decides whether `--collect` must run a scenario or a test. */
import { judgeResult } from '../../domain/result/outcome.ts';
import { appFaultNames } from '../../domain/run/app-faults.ts';
import { standings, type Standing } from './evidence.ts';
import type { CaseTrack } from './tracks.ts';
import { needsPermission } from '../../chaos/drivers/live-permissions.ts';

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
  const omissionOf = (fault: string): string | undefined =>
    result.omissions.find((one) => [fault, `${name}.${fault}`].includes(one.name))?.reason;
  const required = (faults?.includes('all') === true ? appFaultNames : (faults ?? [])).filter(
    (fault) => omissionOf(fault) === undefined,
  );
  const permitted = allowed.filter((fault) => omissionOf(fault)?.includes(needsPermission));
  return [...required, ...permitted].every(isDecided);
}
