/** Evaluates the saved runs and tests for a point. */
import type { PointSources, SourceResult } from '../model/checklist.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';
import {
  canAnswer,
  deploymentRisks,
  shows,
  uncovered,
  type WeighedSource,
} from './circumstances.ts';
import { type ServiceEvidence, type SubjectFile, gatedFiles } from './evidence.ts';
import { ruleOf, type PointRule } from './rules.ts';
import { trackResult } from './track-result.ts';
import {
  decidingTracks,
  gatedTracks,
  isOnOwnServers,
  isResultOf,
  trackName,
  type CaseTrack,
} from './tracks.ts';
import type { PointId } from '../../locks/model/audit/point-ids.ts';
import { fileGap, noResult, untestedRisks } from './tested-faults.ts';
import { allFaults } from '../../chaos/model/app-faults.ts';

export interface CaseEvidence {
  readonly sources: readonly SourceResult[];
  /** At least one result, passed or not, comes from the team's code. */
  readonly isTested: boolean;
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
    .map((track) => ({ track, result: trackResult(track, rule) }))
    .map((one) => ({ ...one, result: withWayOut(one, tracks, evidence) }));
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
    ...(rule.isAboutDeployment ? deploymentRisks(own) : []),
  ];
  return { sources, isTested: whole.length > 0 };
}

function concerns({ track, result: { state } }: WeighedSource, rule: PointRule): boolean {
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

/** Says what to do if `--collect` cannot repeat a result, in place of a command that would change nothing. */
function withWayOut(
  { track, result }: WeighedSource,
  tracks: readonly CaseTrack[],
  { files }: ServiceEvidence,
): SourceResult {
  const { code, source, subject, fault } = track;
  if (code !== 'program' || source === undefined || result.need === undefined) return result;
  const instead = (advice: string): SourceResult => ({
    ...result,
    text: `${result.text}; --collect cannot repeat it, because ${advice}`,
    need: undefined,
  });
  const removal = `delete the folder of run ${track.result.runId}`;
  if (!files.some((file) => isResultOf(file, track))) {
    const test = `fencepost test ${shellQuote(source.paths[0] ?? '')} --lab`;
    return instead(`it finds no file of ${subject}: run ${test}, or ${removal} if that is gone`);
  }
  const skipped = tracks
    .filter((one) => one.subject === subject && one.outdated === undefined)
    .flatMap((one) => (one.servers.place === 'lab' ? one.result.omissions : []))
    .find(({ name }) => name === fault && track.hasChanged);
  return skipped ? instead(`${skipped.reason}: if that is intended, ${removal}`) : result;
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
