/** Evaluates the saved runs and tests for a point. */
import type { PointSources, SourceResult } from '../model/checklist.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { type ServiceEvidence, gatedFiles } from './evidence.ts';
import { ruleOf, type PointRule, faultOption, faultsToShow } from './rules.ts';
import { needFor, stoppedAtViolation, trackResult } from './track-result.ts';
import {
  decidingTracks,
  endedAtViolation,
  isOnOwnServers,
  trackName,
  type CaseTrack,
  isResultOf,
} from './tracks.ts';
import type { PointId } from '../../locks/model/audit/point-ids.ts';
import type { Circumstance } from '../../chaos/fault-table/traits.ts';
import { untestedRisks } from './tested-faults.ts';
import { runsInLab } from '../../chaos/fault-table/table.ts';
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
  const tracks = relevantTracks(evidence, given);
  const weighed = tracks
    .filter(({ code }) => code !== 'statements' || rule.isAboutLockClient === undefined)
    .map((track) => ({ track, result: trackResult(track, rule) }));
  const own = weighed.filter(({ track }) => track.code !== 'example');
  const listed = given.scenarios.flatMap((name) => listedResults(name, given, evidence));
  const isListed = ({ subject, fault }: CaseTrack): boolean =>
    fault === undefined && given.scenarios.some((name) => name.split('@')[0] === subject);
  const sources = [
    ...listed,
    ...weighed
      .filter((one) => !isListed(one.track) && concerns(one, rule))
      .map(({ result }) => result),
    ...uncovered(
      own.filter(({ track }) => track.isSample !== true),
      rule,
      id,
    ),
    ...(id === 'fault-tests'
      ? [
          ...sharedNames(evidence),
          ...neverRun(tracks, evidence),
          ...untestedRisks(tracks, evidence),
        ]
      : []),
    ...(rule.isAboutDeployment ? bySubject(own).flatMap(deploymentRisk) : []),
  ];
  return { sources, isTested: own.some(({ track }) => track.isSample !== true) };
}

function relevantTracks(
  evidence: ServiceEvidence,
  { maxAgeMs }: PointSources,
): readonly CaseTrack[] {
  return decidingTracks(evidence, maxAgeMs).filter(({ standing }) => standing !== 'other-system');
}

function shows({ cases }: CaseTrack, circumstance: Circumstance | undefined): boolean {
  return cases.some(({ circumstances }) => circumstances.some((one) => one === circumstance));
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
  const tracks = relevantTracks({ ...evidence, results }, given);
  const source = `scenario ${named}`;
  const need = { kind: 'scenario', name, column } as const;
  if (tracks.length === 0) {
    const next = `fencepost run ${name} --lab${column === undefined ? '' : ` --matrix ${column}`}`;
    return [
      {
        source,
        state: 'missing',
        text: 'no saved run on your lock system',
        next,
        absent: true,
        need,
      },
    ];
  }
  return tracks
    .filter(({ fault }) => fault === undefined)
    .map((track) => trackResult(track))
    .map((result) => ({ ...result, source, ...(result.need && { need }) }));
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

function uncovered(own: readonly Weighed[], rule: PointRule, id: PointId): readonly SourceResult[] {
  return bySubject(own).flatMap((group): SourceResult[] => {
    const answers = group.filter(
      ({ track, result }) => canAnswer(track, rule) && result.state !== 'idle',
    );
    const lacking = (rule.requires ?? []).filter(
      (one) => !answers.some(({ track }) => shows(track, one)),
    );
    const track = group[0]?.track;
    const isOpen = answers.some(
      (one) =>
        one.result.state === 'missing' ||
        [one.track.result, ...one.track.cases].some(({ problems }) => problems.length > 0),
    );
    if (track === undefined || lacking.length === 0 || isOpen) return [];
    return [gapOf(track, lacking, id)];
  });
}

function gapOf(track: CaseTrack, lacking: readonly Circumstance[], id: PointId): SourceResult {
  const names = lacking.join(', ');
  const next = `test that, or sign an answer under points.${id}.answer`;
  if (track.fault === undefined)
    return {
      source: 'coverage of the runs',
      state: 'unknown',
      text: `no run of your own code covers ${names}`,
      next,
    };
  if (track.outdated === undefined && endedAtViolation(track.result))
    return {
      source: trackName({ ...track, fault: names }),
      ...stoppedAtViolation,
    };
  const faults = faultsToShow(lacking);
  const { omissions, cases } = track.result;
  const skipped = omissions.filter(({ name }) =>
    faults.includes(name.replace(`${track.subject}.`, '')),
  );
  const omission = skipped.find(({ lacksPermission }) => lacksPermission === true) ?? skipped[0];
  const wasTried =
    omission !== undefined ||
    cases.some(({ fault = '', lacksPairs }) => faults.includes(fault) && lacksPairs !== true);
  return {
    source: trackName({ ...track, fault: names }),
    state: 'unknown',
    text: gapText(faults, track, omission),
    next,
    ...(!wasTried && untriedGap(track, faults)),
  };
}

function gapText(
  faults: readonly string[],
  { result }: CaseTrack,
  omission: Omission | undefined,
): string {
  const ran = result.cases.find(({ fault = '' }) => faults.includes(fault));
  if (ran?.verdicts.some(({ isDeclared }) => isDeclared) === false)
    return `no invariant checks the data under ${ran.fault ?? ''}; add one, or add that fault to "under" of serial`;
  return omission && ran === undefined
    ? `not tested: ${omission.name} was skipped: ${omission.reason}`
    : 'not tested: it did not occur while an invariant was checked';
}

/** A scenario chooses its own faults, so the user must edit its file to add a fault. */
function untriedGap(track: CaseTrack, faults: readonly string[]): Partial<SourceResult> {
  if (track.code === 'program')
    return { text: 'no saved result', absent: true, need: needFor(track, faultOption(faults)) };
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
  const files = gatedFiles(evidence.files, evidence);
  return [...groupBy(files, ({ name, isApplication }) => `${isApplication} ${name}`).values()]
    .filter((group) => group.length > 1)
    .map((group) => ({
      source: group.map(({ file }) => file).join(' and '),
      state: 'missing',
      text: `they share the name "${group[0]?.name ?? ''}"`,
      next: 'give each file its own `name`',
    }));
}

/** The files of the folder that have no result, and the requested faults that a run left out. */
function neverRun(
  tracks: readonly CaseTrack[],
  evidence: ServiceEvidence,
): readonly SourceResult[] {
  const { files, collectFailure } = evidence;
  const absent = gatedFiles(files, evidence)
    .filter((file) => !tracks.some((track) => track.isSample !== true && isResultOf(file, track)))
    .map(({ name, file, isApplication }): SourceResult => ({
      source: `a run of ${file}`,
      state: 'unknown',
      text: 'no saved result on your lock system',
      absent: true,
      need: isApplication
        ? { kind: 'test', file, fault: 'all' }
        : { kind: 'scenario', name, column: undefined },
    }));
  const ran = new Set(
    tracks.flatMap(({ subject, fault = '' }) => [subject, `${subject}.${fault}`]),
  );
  const refused = [
    ...new Set(tracks.flatMap(({ result, outdated }) => (outdated ? [] : result.omissions))),
  ]
    .filter(({ name, isRequested }) => isRequested && !ran.has(name))
    .map(({ name, reason }): SourceResult => ({
      source: `scenario ${name}`,
      state: 'unknown',
      text: `not run: ${reason}`,
    }));
  if (collectFailure === undefined) return [...absent, ...refused];
  const text = `a run or test ended with exit code ${collectFailure}`;
  return [...absent, ...refused, { source: '--collect', state: 'missing', text }];
}

function deploymentRisk(own: readonly Weighed[]): readonly SourceResult[] {
  const isShown = own.some(
    ({ track, result }) =>
      track.standing === 'deployment' && result.state !== 'idle' && shows(track, 'failover'),
  );
  const text = `${own[0]?.track.subject ?? 'your code'} was not tested in a failover of your own servers or Compose file`;
  const next =
    'fencepost checklist --collect, with --compose FILE, or with --context NAME and --allow';
  return isShown ? [] : [{ source: 'the deployment', state: 'risk', text, next }];
}
