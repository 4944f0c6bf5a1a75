/** Decides what `--collect` must still run. The tracks are those of one file, newest first. */
import { pointIds } from '../../locks/model/audit/point-ids.ts';
import {
  appFaultNames,
  isServerFault,
  runsInLab,
  traitsOf,
} from '../../chaos/fault-table/table.ts';
import { judgeResult } from '../../chaos/result/outcome.ts';
import { allFaults } from '../../chaos/model/app-faults.ts';
import { plannedId } from '../../chaos/model/trial-names.ts';
import { standings, type Standing } from './evidence.ts';
import { faultsToShow, ruleOf } from './rules.ts';
import { hasDoubtfulViolation, hasVerdict, type CaseTrack } from './tracks.ts';

/**
 * The faults to test a program with: those of its file, and those that the checklist requires.
 * @param allowed the server faults of `--allow`. Undefined if only temporary servers are used.
 */
export function faultsToExplore(
  listed: readonly string[] | undefined,
  allowed: readonly string[] | undefined,
): readonly string[] {
  const usual = appFaultNames.filter(
    (fault) =>
      allowed === undefined || !isServerFault(fault) || traitsOf(fault).standsFor.length > 0,
  );
  const own = listed?.flatMap((fault) => (fault === allFaults ? appFaultNames : fault)) ?? usual;
  const circumstances = [
    ...pointIds.flatMap((id) => ruleOf(id).requires ?? []),
    // The lab cannot inject `partition`, so it runs other faults that produce the same circumstances.
    ...(allowed ?? []).flatMap((fault) => traitsOf(fault).standsFor),
  ];
  return [
    ...new Set([
      ...own,
      ...(allowed ?? []),
      ...circumstances.flatMap((one) => faultsToShow([one])),
    ]),
  ];
}

/** The results of the current code, on servers that are at least as relevant as `standing`. */
function currentTracks(tracks: readonly CaseTrack[], standing: Standing): readonly CaseTrack[] {
  const current = tracks.filter(
    (one) =>
      one.outdated === undefined &&
      (one.code === 'example' || one.source?.tree !== undefined || one.outcome === 'failed') &&
      standings.indexOf(one.standing) >= standings.indexOf(standing),
  );
  const lastVerdict = ({ key }: CaseTrack): CaseTrack | undefined =>
    current.find((one) => one.key === key && hasVerdict(one));
  // A test without a verdict does not replace a violation.
  return current.filter((one) => hasVerdict(one) || lastVerdict(one)?.outcome !== 'failed');
}

function isNewest(track: CaseTrack, tracks: readonly CaseTrack[]): boolean {
  return track === tracks.find(({ fault }) => fault === track.fault);
}

/** A violation is final, because a repetition could only hide it. */
function isDecided(fault: string, current: readonly CaseTrack[], hasLimit = false): boolean {
  const newest = current.find(
    (one) =>
      one.fault === fault &&
      (!one.isPartial || one.outcome !== 'passed' || (hasLimit && one.isLimited === true)),
  );
  return (
    newest !== undefined &&
    (['passed', 'failed'].includes(newest.outcome) || hasDoubtfulViolation(newest))
  );
}

/**
 * The faults of the next test on servers of this standing: none if all are decided, or after a violation.
 * The test itself skips the trials that have a saved result.
 * @param keepGoing after a violation, the other faults are still tested
 * @param hasLimit the next test would leave out orderings too
 */
export function faultsToTest(
  wanted: readonly string[],
  tracks: readonly CaseTrack[],
  standing: Standing,
  { keepGoing = false, hasLimit = false }: Partial<Record<'keepGoing' | 'hasLimit', boolean>> = {},
): readonly string[] {
  const current = currentTracks(tracks, standing).filter(({ isSample }) => isSample !== true);
  const newest = current.filter((one) => isNewest(one, current));
  if (!keepGoing && newest.some(({ outcome }) => outcome === 'failed')) return [];
  const isSkipped = (fault: string): boolean =>
    current.every((one) => one.fault !== fault) &&
    current
      .filter((one) => one.standing === standing || !isServerFault(fault))
      .some(({ result }) =>
        result.omissions.some((one) => one.name === fault && one.lacksPermission !== true),
      );
  if (wanted.every((fault) => isDecided(fault, current, hasLimit) || isSkipped(fault))) return [];
  // The trial of a violation may not be saved, if its test had other settings. Skip its whole fault.
  const violated = newest.filter((one) => one.outcome === 'failed' || hasDoubtfulViolation(one));
  return wanted.filter((fault) => !violated.some((one) => one.fault === fault));
}

/**
 * The IDs of the trials to run on the team's servers: one for each allowed fault that has no result there.
 * If the code has already failed, they only confirm its violations.
 */
export function sampleTrials(
  allowed: readonly string[],
  tracks: readonly CaseTrack[],
  standing: Standing,
): readonly string[] {
  const explored = tracks.filter(
    ({ outdated, isSample }) => outdated === undefined && isSample !== true,
  );
  const newest = explored.filter((one) => isNewest(one, explored));
  const failed = newest.filter(({ outcome }) => outcome === 'failed');
  const models = failed.length > 0 ? failed : newest.filter(({ outcome }) => outcome === 'passed');
  // A `pause` trial can supply the point, because pauses and server faults have the same points.
  const standIn = models.find(
    ({ fault = '', keyTrial }) =>
      keyTrial !== undefined &&
      (isServerFault(fault) || traitsOf(fault).standsFor.includes('pause')),
  );
  return allowed
    .filter((fault) => !isDecided(fault, currentTracks(tracks, standing)))
    .flatMap((fault) => {
      const isExplored = newest.some((one) => one.fault === fault) && runsInLab(fault);
      if (isExplored || failed.length > 0)
        return models.find((one) => one.fault === fault)?.keyTrial ?? [];
      return standIn?.keyTrial === undefined
        ? []
        : plannedId(standIn.keyTrial)
            .replace(/^[^:]+/, fault)
            .replace(':replicated', '');
    });
}

/**
 * Whether a scenario needs no further run. It chooses its own faults, and runs as a whole.
 * @param permitted the server faults that it could inject now
 */
export function isScenarioCollected(
  tracks: readonly CaseTrack[],
  standing: Standing,
  permitted: readonly string[],
): boolean {
  const current = currentTracks(tracks, standing);
  const [newest] = current;
  if (newest === undefined) return false;
  const { result, subject } = newest;
  if (current.some((one) => one.result === result && one.outcome === 'failed')) return true;
  const cases = result.cases.filter((one) => one.subject === subject);
  if (judgeResult({ ...result, cases, omissions: [] }).exitCode !== 0) return false;
  return permitted
    .filter((fault) =>
      result.omissions.some(
        (one) => one.name === `${subject}.${fault}` && one.lacksPermission === true,
      ),
    )
    .every((fault) => isDecided(fault, current));
}
