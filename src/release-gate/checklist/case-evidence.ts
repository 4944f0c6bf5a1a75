/** Evaluates the saved runs and tests for a point. */
import type { PointSources, SourceResult } from '../model/checklist.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { type ServiceEvidence, type SubjectFile, gatedFiles } from './evidence.ts';
import { ruleOf, type PointRule, faultsToShow } from './rules.ts';
import { needFor, stoppedAtViolation, trackResult } from './track-result.ts';
import {
  decidingTracks,
  endedAtViolation,
  gatedTracks,
  isOnOwnServers,
  isResultOf,
  trackName,
  type CaseTrack,
} from './tracks.ts';
import type { PointId } from '../../locks/model/audit/point-ids.ts';
import type { Circumstance } from '../../chaos/fault-table/traits.ts';
import { fileGap, noResult, untestedRisks } from './tested-faults.ts';
import { finding } from './waivers.ts';
import { runsInLab } from '../../chaos/fault-table/table.ts';
import { allFaults } from '../../chaos/model/app-faults.ts';
import type { Omission } from '../../chaos/result/result.ts';

export interface CaseEvidence {
  readonly sources: readonly SourceResult[];
  /** At least one result, passed or not, comes from the team's code. */
  readonly isTested: boolean;
}

interface Weighed {
  readonly track: CaseTrack;
  readonly result: SourceResult;
}

export function caseEvidence(
  id: PointId,
  given: PointSources,
  evidence: ServiceEvidence,
): CaseEvidence {
  const rule = ruleOf(id);
  const tracks = gatedTracks(evidence, given.maxAgeMs);
  const weighed = tracks
    .filter(({ code }) => code !== 'statements' || rule.isAboutLockClient === undefined)
    .map((track) => ({ track, result: trackResult(track, rule) }));
  const own = weighed.filter(({ track }) => track.code !== 'example');
  const whole = own.filter(({ track }) => track.isSample !== true);
  const listed = given.scenarios.flatMap((name) => listedResults(name, given, evidence));
  const isListed = ({ subject, fault }: CaseTrack): boolean =>
    fault === undefined && given.scenarios.some((name) => name.split('@')[0] === subject);
  const sources = [
    ...listed,
    ...weighed
      .filter((one) => !isListed(one.track) && concerns(one, rule))
      .map(({ result }) => result),
    ...uncovered(whole, rule),
    ...(id === 'fault-tests'
      ? [
          ...sharedNames(evidence),
          ...fileGaps(given, evidence),
          ...collectionGap(evidence),
          ...untestedRisks(tracks, evidence),
        ]
      : []),
    ...(rule.isAboutDeployment ? bySubject(own).flatMap(deploymentRisk) : []),
  ];
  return { sources, isTested: whole.length > 0 };
}

function shows({ circumstances }: CaseTrack, circumstance: Circumstance | undefined): boolean {
  return circumstances.some((one) => one === circumstance);
}

function canAnswer(track: CaseTrack, { faults, shownBy }: PointRule): boolean {
  if (faults === undefined) return true;
  return track.fault === undefined ? shows(track, shownBy) : faults.includes(track.fault);
}

function concerns({ track, result: { state } }: Weighed, rule: PointRule): boolean {
  const { shownBy, failsUnder = [] } = rule;
  const isFinding = ['contradicted', 'tolerated'].includes(state);
  // A run with built-in workers is evidence only about the team's servers.
  if (track.code === 'example')
    return (
      isFinding &&
      isOnOwnServers(track) &&
      rule.isAboutDeployment === true &&
      canAnswer(track, rule)
    );
  if (!canAnswer(track, rule))
    return isFinding && (failsUnder === 'all' || failsUnder.includes(track.fault ?? ''));
  return state !== 'ok' || shownBy === undefined || shows(track, shownBy);
}

/** A generated scenario counts for the points that it proves, wherever the checklist lists its file. */
function listedResults(
  named: string,
  given: PointSources,
  evidence: ServiceEvidence,
): readonly SourceResult[] {
  const [name = '', column] = named.split('@');
  const results = evidence.results.map((result) => ({
    ...result,
    cases: result.cases.filter(
      (one) =>
        one.subject === name && one.column !== undefined && one.column === (column ?? one.column),
    ),
  }));
  const tracks = gatedTracks({ ...evidence, results }, given.maxAgeMs);
  const source = `scenario ${named}`;
  if (tracks.length === 0) {
    const text = 'no saved run on your lock system';
    return [{ source, state: 'missing', text, absent: true, need: 'scenario' }];
  }
  return tracks
    .filter(({ fault }) => fault === undefined)
    .map((track) => ({ ...trackResult(track), source }));
}

/**
 * Each program, and each set of statements, must cover a point by itself. If there is none, all
 * scenarios with written steps form one group.
 */
function bySubject(own: readonly Weighed[]): readonly (readonly Weighed[])[] {
  const written = own.filter(({ track }) => track.fault === undefined);
  const generated = own.filter(({ track }) => track.fault !== undefined);
  const subjects = [
    ...groupBy(generated, ({ track }) => `${track.code} ${track.subject}`).values(),
  ];
  return subjects.length === 0 ? [written] : subjects;
}

function uncovered(own: readonly Weighed[], rule: PointRule): readonly SourceResult[] {
  return bySubject(own).flatMap((group): SourceResult[] => {
    const answers = group.filter(
      ({ track, result }) => canAnswer(track, rule) && result.state !== 'idle',
    );
    const lacking = (rule.requires ?? []).filter(
      (one) => !answers.some(({ track }) => shows(track, one)),
    );
    const track = group[0]?.track;
    const isOpen = answers.some(
      (one) => one.result.state === 'missing' || one.track.problems.length > 0,
    );
    if (track === undefined || lacking.length === 0 || isOpen) return [];
    return [gapOf(track, lacking)];
  });
}

/** A test that can run is missing. A fault that cannot run, or did not produce the circumstance, is a risk. */
function gapOf(track: CaseTrack, lacking: readonly Circumstance[]): SourceResult {
  const names = lacking.join(', ');
  const findings = lacking.map((one) => finding('untested-fault', track.subject, one));
  if (track.fault === undefined) {
    const text = `no run of your own code covers ${names}`;
    return { source: 'coverage of the runs', state: 'unknown', text, findings };
  }
  const source = trackName({ ...track, fault: names });
  if (track.outdated === undefined && endedAtViolation(track.result))
    return { source, ...stoppedAtViolation };
  const faults = faultsToShow(lacking);
  const { omissions, cases } = track.result;
  const faultOf = ({ name }: Omission): string => name.replace(`${track.subject}.`, '');
  const skipped = omissions.filter((one) => faults.includes(faultOf(one)));
  const ran = cases.find(
    ({ fault = '', isPartial, isLimited }) => faults.includes(fault) && (!isPartial || isLimited),
  );
  if (ran?.verdicts.some(({ isDeclared }) => isDeclared) === false) {
    const text = `no invariant checks the data under ${ran.fault ?? ''}; add one, or add that fault to "under" of serial`;
    return { source, state: 'missing', text };
  }
  if (ran !== undefined) {
    const text = 'not tested: it did not occur while an invariant was checked';
    return { source, state: 'unknown', text, findings };
  }
  const forbidden = skipped.find((one) => one.lacksPermission === true && runsInLab(faultOf(one)));
  const omission = forbidden ?? skipped[0];
  if (omission === undefined) return { source, state: 'missing', ...untriedGap(track, faults) };
  const text = `not tested: ${omission.name} was skipped: ${omission.reason}`;
  // The lab needs no permission.
  return forbidden
    ? { source, state: 'missing', text, need: needFor(track) }
    : { source, state: 'unknown', text, findings };
}

/** A scenario chooses its own faults, so the user must edit its file to add a fault. */
function untriedGap(
  track: CaseTrack,
  faults: readonly string[],
): Omit<SourceResult, 'source' | 'state'> {
  if (track.code === 'program')
    return { text: 'no saved result', absent: true, need: needFor(track) };
  const file = track.source?.paths[0] ?? 'the scenario';
  return {
    text: `not tested: add ${faults.filter(runsInLab).join(' or ')} to "faults" in ${file}`,
  };
}

/**
 * Reports files that share a name. The newest result of a name decides, so one file would hide the failure of
 * the other.
 */
function sharedNames(evidence: ServiceEvidence): readonly SourceResult[] {
  const files = gatedFiles(evidence);
  return [...groupBy(files, ({ name, isApplication }) => `${isApplication} ${name}`).values()]
    .filter((group) => group.length > 1)
    .map((group) => ({
      source: group.map(({ file }) => file).join(' and '),
      state: 'missing',
      text: `they share the name "${group[0]?.name ?? ''}"`,
      next: 'give each file its own `name`',
    }));
}

/** Neither an answer nor a waiver replaces the test of a file. */
function fileGaps({ maxAgeMs }: PointSources, evidence: ServiceEvidence): readonly SourceResult[] {
  const tracks = decidingTracks(evidence, maxAgeMs);
  return evidence.files.flatMap((one): readonly SourceResult[] => {
    const { file, isApplication } = one;
    const text = fileGap(one, tracks, evidence);
    if (text === undefined) return missingRaces(one, tracks);
    if (text !== noResult) return [{ source: file, state: 'missing', text }];
    const need = isApplication ? 'test' : 'scenario';
    return [{ source: `a run of ${file}`, state: 'missing', text, absent: true, need }];
  });
}

/** `run core` tests no race without a fault, so it is not the whole test of a program. */
function missingRaces(file: SubjectFile, tracks: readonly CaseTrack[]): readonly SourceResult[] {
  const fault = 'overlap';
  const isDue = file.isApplication && (file.faults?.includes(allFaults) ?? true);
  if (!isDue || tracks.some((one) => isResultOf(file, one) && one.fault === fault)) return [];
  const source = trackName({ subject: file.name, code: 'program', fault });
  return [{ source, state: 'missing', text: 'no saved result', absent: true, need: 'test' }];
}

function collectionGap({ collectFailure }: ServiceEvidence): readonly SourceResult[] {
  const text = `a run or test ended with exit code ${collectFailure ?? ''}`;
  return collectFailure === undefined ? [] : [{ source: '--collect', state: 'missing', text }];
}

function deploymentRisk(own: readonly Weighed[]): readonly SourceResult[] {
  const isShown = own.some(
    ({ track, result }) =>
      track.standing === 'deployment' && result.state !== 'idle' && shows(track, 'failover'),
  );
  const subject = own[0]?.track.subject;
  if (isShown || subject === undefined) return [];
  const text = `${subject} was not tested in a failover of your own servers or Compose file`;
  const next =
    'fencepost checklist --collect, with --compose FILE, or with --context NAME and --allow';
  const findings = [finding('untested-deployment', subject)];
  return [{ source: 'the deployment', state: 'risk', text, next, findings }];
}
