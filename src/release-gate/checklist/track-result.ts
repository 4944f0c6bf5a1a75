/** What one saved result says about a point. */
import type { NeededEvidence, SourceResult } from '../model/checklist.ts';
import { isAcceptedViolation, isContrary } from '../../chaos/result/outcome.ts';
import { caseServersText } from '../../chaos/result/result.ts';
import type { PointRule } from './rules.ts';
import {
  endedAtViolation,
  hasDoubtfulViolation,
  isOnOwnServers,
  trackName,
  type CaseTrack,
} from './tracks.ts';
import { runsInLab } from '../../chaos/fault-table/table.ts';
import { noFault } from '../../chaos/result/of-run.ts';

type Statement = Pick<SourceResult, 'state' | 'text'>;

export const stoppedAtViolation: Statement = {
  state: 'missing',
  text: 'the test ended at a violation; fix it, and collect again',
};

export function trackResult(track: CaseTrack, rule: PointRule = {}): SourceResult {
  const head = { source: trackName(track), next: `fencepost report ${track.result.runId}` };
  const failure = failureOf(track, rule);
  if (failure !== undefined)
    return {
      ...head,
      ...failure,
      runId: track.result.runId,
      ...(track.hasChanged && { isOfEarlierBuild: true, ...repetitionOf(track) }),
    };
  const open = track.outdated ?? whyOpen(track);
  if (open === undefined) return { ...head, ...conclusionOf(track, rule) };
  if (!hasDoubtfulViolation(track)) return { ...head, ...open, ...repetitionOf(track) };
  return {
    ...head,
    ...open,
    text: `${open.text}; --collect does not repeat a violation, so see: ${head.next}`,
  };
}

/** How to repeat a result: in the lab (`need`), or on the team's own servers (`serverFault`). */
function repetitionOf(track: CaseTrack): Pick<SourceResult, 'need' | 'serverFault'> {
  const { fault = noFault, isSample } = track;
  const isForLab = fault === noFault || (runsInLab(fault) && isSample !== true);
  return isForLab ? { need: needFor(track, track.fault ?? '') } : { serverFault: fault };
}

export function needFor({ code, subject, source }: CaseTrack, fault: string): NeededEvidence {
  if (code !== 'program') return { kind: 'scenario', name: subject, column: undefined };
  return { kind: 'test', file: source?.paths[0], fault };
}

/** Searches from the end, because the last case of a fault summarizes all of its orders. */
function failureOf(track: CaseTrack, { failsOn = () => true }: PointRule): Statement | undefined {
  for (const { verdicts, title, code } of track.cases.toReversed()) {
    const findings = verdicts
      .filter((one) => isContrary(one) && failsOn(one))
      .map(
        ({ invariant, verdict }) =>
          `${invariant} ${verdict === 'held' ? 'is satisfied unexpectedly' : 'is violated'}`,
      );
    if (findings.length === 0) continue;
    const when = code === 'program' ? '' : `: ${title}`;
    const since = track.hasChanged ? '; the code has changed since, so repeat it' : '';
    return {
      state: 'contradicted',
      text: `${[...new Set(findings)].join(', ')} ${whereText(track)}${when}${since}`,
    };
  }
  return undefined;
}

/** Why a result leaves its point open. A signed answer can replace a partial test, but not an inconclusive one. */
function whyOpen(track: CaseTrack): Statement | undefined {
  const { result, cases, outcome, isPartial } = track;
  if (outcome !== 'passed' && outcome !== 'failed') {
    const [
      problem = result.cleanup === 'done' ? 'an invariant is undecided' : 'a fault was not undone',
    ] = [result, ...cases].flatMap(({ problems }) => problems);
    return { state: 'missing', text: `${outcome} ${whereText(track)}: ${problem}` };
  }
  if (isPartial && endedAtViolation(result)) return stoppedAtViolation;
  const text = 'some trials were not run (--only, --max-points or --fail-fast)';
  return isPartial ? { state: 'unknown', text } : undefined;
}

function conclusionOf(
  track: CaseTrack,
  { failsOn = () => true, isAboutLockClient }: PointRule,
): Statement {
  const { cases, code, outcome } = track;
  const where = whereText(track);
  const verdicts = cases.flatMap((one) => one.verdicts);
  const accepted = verdicts
    .filter((one) => isAcceptedViolation(one) && failsOn(one))
    .map(
      ({ invariant, because = 'as expected' }) => `${invariant} is violated ${where}: ${because}`,
    );
  if (accepted.length > 0 && (code !== 'example' || isOnOwnServers(track)))
    return { state: 'tolerated', text: [...new Set(accepted)].join('; ') };
  if (outcome === 'failed')
    return {
      state: 'unknown',
      text: 'it failed on an invariant that this checklist point does not cover',
    };
  if (code === 'example')
    return { state: 'idle', text: `passed ${where}, with built-in workers instead of your code` };
  if (!verdicts.some(({ isDeclared }) => isDeclared || isAboutLockClient === true))
    return { state: 'idle', text: `none of your invariants was checked ${where}` };
  return {
    state: 'ok',
    text: `${code === 'program' ? cases.map(({ title }) => title).join() : 'passed'} ${where}`,
  };
}

function whereText({ servers, result, standing }: CaseTrack): string {
  const isOwn = standing === 'deployment' && servers.place !== 'compose';
  return `on ${isOwn ? 'your servers' : caseServersText({ ...servers, versions: [] })} in run ${result.runId}`;
}
