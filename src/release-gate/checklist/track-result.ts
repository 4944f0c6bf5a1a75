/** What one saved result says about a point. */
import type { SourceResult } from '../model/checklist.ts';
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
import { finding } from './waivers.ts';
import { runsInLab } from '../../chaos/fault-table/table.ts';
import { noFault } from '../../chaos/result/of-run.ts';

type Statement = Pick<SourceResult, 'state' | 'text' | 'findings'>;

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
      ...(track.hasChanged && { isOfEarlierBuild: true }),
      ...(track.outdated && repetitionOf(track)),
    };
  const open = whyOpen(track);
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
  return isForLab ? { need: needFor(track) } : { serverFault: fault };
}

export function needFor({ code }: CaseTrack): 'test' | 'scenario' {
  return code === 'program' ? 'test' : 'scenario';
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

/** Why a result leaves its point open. */
function whyOpen(track: CaseTrack): Statement | undefined {
  const { result, problems, hint, outcome, isPartial, isLimited, outdated } = track;
  if (outdated !== undefined) return { ...outdated, text: `${outdated.text}, so repeat it` };
  if (outcome !== 'passed' && outcome !== 'failed') {
    const general =
      result.cleanup === 'done' ? 'an invariant is undecided' : 'a fault was not undone';
    const problem = [problems[0] ?? general, hint ?? []].flat().join('. ');
    return { state: 'missing', text: `${outcome} ${whereText(track)}: ${problem}` };
  }
  if (!isPartial || isLimited === true) return undefined;
  return endedAtViolation(result)
    ? stoppedAtViolation
    : { state: 'missing', text: `only some trials ran ${whereText(track)}` };
}

/** The violations that its file tolerates or expects. Those of built-in workers count only on the team's servers. */
export function toleratedResult(
  track: CaseTrack,
  { failsOn = () => true }: PointRule = {},
): SourceResult | undefined {
  const { verdicts, code, subject, fault } = track;
  const accepted = verdicts.filter((one) => isAcceptedViolation(one) && failsOn(one));
  if (accepted.length === 0 || (code === 'example' && !isOnOwnServers(track))) return undefined;
  const texts = accepted.map(
    ({ invariant, because = 'as expected' }) =>
      `${invariant} is violated ${whereText(track)}: ${because}`,
  );
  return {
    source: trackName(track),
    state: 'tolerated',
    text: [...new Set(texts)].join('; '),
    findings: accepted.map(({ invariant, toleratedAs }) => ({
      ...finding('tolerated-violation', subject, invariant, fault ?? 'steps'),
      ...(toleratedAs !== undefined && { pattern: `${subject}/${toleratedAs}` }),
      violation: { invariant, fault },
    })),
  };
}

function conclusionOf(track: CaseTrack, rule: PointRule): Statement {
  const { cases, verdicts, code, outcome } = track;
  const where = whereText(track);
  const tolerated = toleratedResult(track, rule);
  if (tolerated !== undefined) return tolerated;
  if (outcome === 'failed')
    return {
      state: 'unknown',
      text: 'it failed on an invariant that this checklist question does not cover',
    };
  if (code === 'example')
    return { state: 'idle', text: `passed ${where}, with built-in workers instead of your code` };
  if (!verdicts.some(({ isDeclared }) => isDeclared || rule.isAboutLockClient === true))
    return { state: 'idle', text: `none of your invariants was checked ${where}` };
  return {
    state: 'ok',
    text: `${code === 'program' ? cases.map(({ title }) => title).join() : 'passed'} ${where}`,
  };
}

export function whereText({ servers, result, standing }: CaseTrack): string {
  const isOwn = standing === 'deployment' && servers.place !== 'compose';
  return `on ${isOwn ? 'your servers' : caseServersText({ ...servers, versions: [] })} in run ${result.runId}`;
}
