/** Chooses the saved result that decides for each scenario, and for each fault of a test. */
import type { SourceResult } from '../model/checklist.ts';
import { groupBy, mergeBy } from '../../base/domain/group-by.ts';
import { isAcceptedViolation, isContrary, judgeResult } from '../../chaos/result/outcome.ts';
import type { Case, ChaosResult } from '../../chaos/result/result.ts';
import type { RunOutcome } from '../../chaos/model/run-report.ts';
import {
  staleText,
  standingOf,
  standings,
  type ServiceEvidence,
  type Standing,
  type SubjectFile,
} from './evidence.ts';

/**
 * The cases of one result that have the same subject, fault and lock system. It has the verdicts, circumstances
 * and problems of them all.
 */
export interface CaseTrack extends Omit<Case, 'title' | 'column' | 'endedAs'> {
  /** Of the tracks with one key, at most one decides. */
  readonly key: string;
  readonly result: ChaosResult;
  readonly cases: readonly Case[];
  readonly standing: Standing;
  readonly outcome: RunOutcome;
  /** The tested code or Compose file has changed since the result. */
  readonly hasChanged: boolean;
  /** Why the result no longer counts as a pass. */
  readonly outdated: Pick<SourceResult, 'state' | 'text'> | undefined;
}

/**
 * Newest first, by the start of the last shard, so that a run between two shards cannot hide a problem in the
 * later shard.
 */
export function allTracks(evidence: ServiceEvidence, maxAgeMs: number): readonly CaseTrack[] {
  const timeOf = ({ outcome, result }: CaseTrack): string =>
    outcome === 'passed' ? result.startedAt : result.lastStartedAt;
  const tracks = evidence.results
    .flatMap((result) => tracksOf(result, evidence, maxAgeMs))
    .sort((a, b) => timeOf(b).localeCompare(timeOf(a)));
  const onOwnServers = tracks.filter(
    (one) =>
      isOnOwnServers(one) && one.isSample !== true && one.outdated === undefined && hasRun(one),
  );
  // If the code could not start in the lab, its result on the team's servers decides.
  return tracks.filter(
    (track) =>
      track.servers.place !== 'lab' ||
      hasRun(track) ||
      !onOwnServers.some(({ subject, code }) => subject === track.subject && code === track.code),
  );
}

/** Whether the program reached its lock or a verdict, under any fault of the same test. */
export function hasRun({ result: { lockUse, cases } }: CaseTrack): boolean {
  return (
    lockUse !== undefined ||
    cases.some(({ verdicts }) =>
      verdicts.some(({ verdict }) => ['held', 'violated'].includes(verdict)),
    )
  );
}

export function decidingTracks(evidence: ServiceEvidence, maxAgeMs: number): readonly CaseTrack[] {
  const groups = groupBy(allTracks(evidence, maxAgeMs), ({ key }) => key);
  const deciding = [...groups.values()].flatMap((tracks) => decide(tracks) ?? []);
  return deciding.filter((track) => !deciding.some((other) => retires(other, track)));
}

/** The deciding results that can answer a point. */
export function gatedTracks(evidence: ServiceEvidence, maxAgeMs: number): readonly CaseTrack[] {
  return decidingTracks(evidence, maxAgeMs).filter(({ standing }) => standing !== 'other-system');
}

/** Whether the test found a violation, and did not run all of its trials. */
export function endedAtViolation({ cases }: ChaosResult): boolean {
  return (
    cases.some(({ isPartial }) => isPartial) &&
    cases.some(({ verdicts }) => verdicts.some(isContrary))
  );
}

/** Some trials of the fault did not run, and the others did not fail. */
function isPartialPass({ isPartial, outcome }: CaseTrack): boolean {
  return isPartial && outcome === 'passed';
}

function isCurrentLimitedPass({ isLimited, outcome, outdated }: CaseTrack): boolean {
  return isLimited === true && outcome === 'passed' && outdated === undefined;
}

/** The current results that decide nothing: partial tests, and those on the team's servers that the lab replaces. */
export function uncountedTracks(
  deciding: readonly CaseTrack[],
  evidence: ServiceEvidence,
  maxAgeMs: number,
): readonly CaseTrack[] {
  return allTracks(evidence, maxAgeMs).filter((track) => {
    const same = deciding.filter(({ key }) => key === track.key);
    if (track.outdated !== undefined || endedAtViolation(track.result)) return false;
    if (same.includes(track)) return false;
    if (isOnOwnServers(track)) return !same.some(isOnOwnServers) || isPartialPass(track);
    return isPartialPass(track) && same.length === 0;
  });
}

/** Whether a result found nothing, for a file that has changed. Its fault is repeated only if the file lists it. */
export function isDropped(track: CaseTrack): boolean {
  return track.hasChanged && !hasVerdict(track) && track.hasUnconfirmedViolation !== true;
}

/** Whether a result keeps a question open that no test with `--max-points` or `--max-pairs` can close. */
export function needsEveryOrdering(evidence: ServiceEvidence, maxAgeMs: number): boolean {
  const limited = allTracks(evidence, maxAgeMs).filter(isCurrentLimitedPass);
  return gatedTracks(evidence, maxAgeMs).some((track) => {
    if (track.isSample === true || track.outcome === 'passed') return false;
    if (track.outcome === 'failed') return track.outdated !== undefined;
    return limited.some((one) => one.key === track.key && isLater(one, track));
  });
}

/** Whether a current result makes an older result of the same subject irrelevant. */
function retires(current: CaseTrack, old: CaseTrack): boolean {
  if (!isCurrentTest(current)) return false;
  if (current.subject !== old.subject || current.code !== old.code) return false;
  if (current.isPartial && current.outcome !== 'failed')
    return isCurrentLimitedPass(current) && isDropped(old);
  if (old.isSample === true) return retiresSample(current, old);
  // A fault that a scenario no longer has must not keep its point open.
  return (
    old.outdated !== undefined &&
    old.outcome !== 'failed' &&
    (old.hasChanged || isLater(current, old))
  );
}

/** Whether it is no sample, and still counts for the lock system of the checklist. */
function isCurrentTest({ isSample, outdated, standing }: CaseTrack): boolean {
  return isSample !== true && outdated === undefined && standing !== 'other-system';
}

function retiresSample(current: CaseTrack, sample: CaseTrack): boolean {
  if (sample.outdated !== undefined && sample.outcome !== 'failed') return true;
  if (sample.outcome === 'failed' && !hasVerdict(current)) return false;
  const isRepeated = current.standing === sample.standing && isLater(current, sample);
  return current.fault === sample.fault && (sample.hasChanged || isRepeated);
}

function isLater(one: CaseTrack, other: CaseTrack): boolean {
  return one.result.startedAt > other.result.startedAt;
}

/**
 * The newest result decides, with these exceptions:
 * - A violation stands until a later test passes or fails. One that is interrupted or inconclusive refutes nothing.
 * - A partial test that did not fail replaces no result, except a failure that it shows to be tolerated now.
 *   If only a limit made it partial, it stands in for a missing or outdated pass, or for a partial test without a verdict.
 * - After a revert, the result of the restored code counts again.
 * - A pass on less relevant servers does not replace the result of the same code on the team's servers.
 */
function decide(tracks: readonly CaseTrack[]): CaseTrack | undefined {
  const last = decideAmong(tracks.filter(hasVerdict));
  return last?.outcome === 'failed' ? last : decideAmong(tracks);
}

export function hasVerdict({ outcome }: CaseTrack): boolean {
  return outcome === 'passed' || outcome === 'failed';
}

function decideAmong(tracks: readonly CaseTrack[]): CaseTrack | undefined {
  const conclusive = tracks.filter((track) => !isPartialPass(track));
  const [latest] = conclusive;
  const restored = conclusive.find(({ source, hasChanged }) => source !== undefined && !hasChanged);
  const newest = latest?.hasChanged === true ? (restored ?? latest) : latest;
  const limited = tracks.find(isCurrentLimitedPass);
  if (newest === undefined) return limited;
  if (limited && standsIn(limited, newest)) return limited;
  if (newest.outcome !== 'passed') return tracks.find((one) => tolerates(one, newest)) ?? newest;
  const closer = standings
    .slice(standings.indexOf(newest.standing) + 1)
    .flatMap(
      (standing) => conclusive.find((one) => one.standing === standing && !one.hasChanged) ?? [],
    );
  const stands = ({ outcome, outdated }: CaseTrack): boolean =>
    outcome === 'failed' || (outcome === 'passed' && outdated === undefined);
  return closer.findLast(stands) ?? newest;
}

/** Whether a pass with a limit on its orderings replaces another result. */
function standsIn(limited: CaseTrack, other: CaseTrack): boolean {
  const { outcome, outdated, isPartial, hasUnconfirmedViolation } = other;
  if (outcome === 'failed') return false;
  if (outdated !== undefined) return true;
  return isPartial && hasUnconfirmedViolation !== true && isLater(limited, other);
}

/** Whether a test of changed code has repeated each violation of an older one, and its file tolerates them all. */
function tolerates(later: CaseTrack, old: CaseTrack): boolean {
  if (old.outcome !== 'failed' || !old.hasChanged || !isLater(later, old)) return false;
  const accepted = later.verdicts.filter(isAcceptedViolation);
  return old.verdicts
    .filter(isContrary)
    .every(({ invariant }) => accepted.some((one) => one.invariant === invariant));
}

function tracksOf(
  result: ChaosResult,
  evidence: ServiceEvidence,
  maxAgeMs: number,
): readonly CaseTrack[] {
  const tooOld = staleText(result.oldestTrialAt ?? result.startedAt, maxAgeMs, evidence.nowMs);
  const keyOf = ({ subject, code, fault, isSample, servers }: Case): string =>
    JSON.stringify([subject, code, fault, isSample, evidence.identify(servers.kind ?? '')?.system]);
  return mergeBy(result.cases, keyOf, (first, cases): CaseTrack => {
    const change = evidence.changeSince(first.source) ?? evidence.changeSince(first.servers.source);
    const changed =
      change && ({ state: change.known ? 'stale' : 'unknown', text: change.text } as const);
    return {
      ...first,
      verdicts: cases.flatMap(({ verdicts }) => verdicts),
      circumstances: cases.flatMap(({ circumstances }) => circumstances),
      problems: [result, ...cases].flatMap(({ problems }) => problems),
      key: keyOf(first),
      result,
      cases,
      standing: standingOf(first.servers, evidence),
      outcome: outcomeOf(result, cases),
      hasChanged: change?.known === true,
      outdated: tooOld === undefined ? changed : { state: 'stale', text: tooOld },
    };
  });
}

/** A violation stands, even if the test was interrupted after it. */
function outcomeOf(result: ChaosResult, cases: readonly Case[]): RunOutcome {
  if (cases.some(({ verdicts }) => verdicts.some(isContrary))) return 'failed';
  const { outcome, exitCode } = judgeResult({ ...result, cases, omissions: [] });
  return outcome === 'passed' && exitCode !== 0 ? 'inconclusive' : outcome;
}

/** Whether a trial showed an unconfirmed violation. `--collect` does not repeat it, because a pass would hide it. */
export function hasDoubtfulViolation({
  hasUnconfirmedViolation,
  isPartial,
  outcome,
  outdated,
}: CaseTrack): boolean {
  return (
    hasUnconfirmedViolation === true &&
    !isPartial &&
    outcome === 'inconclusive' &&
    outdated === undefined
  );
}

export function trackName({
  subject,
  code,
  fault,
}: Pick<CaseTrack, 'subject' | 'code' | 'fault'>): string {
  if (fault === undefined) return `scenario ${subject}`;
  return `${code === 'statements' ? 'statements of' : 'test'} ${subject} (${fault})`;
}

export function isOnOwnServers({ standing }: CaseTrack): boolean {
  return standing === 'deployment' || standing === 'other-servers';
}

/** Whether a result came from this file. Older results name only their subject. */
export function isResultOf(file: SubjectFile, { subject, code, source }: CaseTrack): boolean {
  return (
    subject === file.name &&
    code !== 'example' &&
    (code === 'program') === file.isApplication &&
    (source === undefined || file.isSource(source))
  );
}
