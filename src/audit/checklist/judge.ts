/** Joins the sources of each point into answered, failed or unanswered: what is not shown is not answered. */
import {
  type Checklist,
  type ChecklistReport,
  type PointResult,
  type PointSources,
  type SourceResult,
} from '../../domain/audit/checklist.ts';
import { decisionSeeds, points, type Point } from './points.ts';
import {
  answerResult,
  checkResults,
  coverageResult,
  provenByCustomWorker,
  scenarioResult,
  type SavedEvidence,
} from './sources.ts';

/** Pure: the same checklist, evidence and time give the same report. */
export function judgeChecklist(checklist: Checklist, evidence: SavedEvidence): ChecklistReport {
  const results = points.map((point, at) =>
    judgePoint(point, at + 1, checklist.points.get(point.id), evidence),
  );
  const has = (state: PointResult['state']): boolean => results.some((one) => one.state === state);
  return {
    service: checklist.service,
    file: checklist.file,
    at: new Date(evidence.nowMs).toISOString(),
    verdict: has('failed') ? 'failed' : has('unanswered') ? 'unanswered' : 'passed',
    points: results,
    decisions: decisionSeeds,
  };
}

function judgePoint(
  point: Point,
  number: number,
  given: PointSources | undefined,
  evidence: SavedEvidence,
): PointResult {
  const { id, question } = point;
  const sources = given === undefined ? [] : sourcesOf(point, given, evidence);
  const [first] = sources;
  if (given === undefined || first === undefined) {
    const next = `name checks, scenarios or an answer under points.${id}`;
    const nothing: SourceResult = { source: 'nothing', state: 'missing', text: 'no answer', next };
    return { number, id, question, state: 'unanswered', sources: [nothing] };
  }
  const person =
    given.answer === undefined ? undefined : answerResult(given.answer, evidence.nowMs);
  return { number, id, question, state: join(sources, person?.state === 'ok'), sources };
}

function sourcesOf(
  point: Point,
  given: PointSources,
  evidence: SavedEvidence,
): readonly SourceResult[] {
  const coverage = point.id === 'fault-tests' ? coverageResult(given, evidence) : undefined;
  const { answer } = given;
  return [
    ...given.checks.flatMap((check) => checkResults(check, given, evidence)),
    ...given.scenarios.map((scenario) => scenarioResult(scenario, given, evidence)),
    ...(coverage === undefined ? [] : [coverage]),
    ...(answer === undefined
      ? answerMissing(point, given, evidence)
      : [answerResult(answer, evidence.nowMs)]),
  ];
}

function answerMissing(
  { person, id, codeInvariants }: Point,
  given: PointSources,
  evidence: SavedEvidence,
): readonly SourceResult[] {
  const sign = `sign an answer under points.${id}.answer`;
  if (person !== undefined)
    return [{ source: 'a person', state: 'missing', text: person, next: sign }];
  if (codeInvariants === undefined || provenByCustomWorker(codeInvariants, given, evidence))
    return [];
  const shown =
    codeInvariants.length === 0 ? 'passed' : `shown that ${codeInvariants.join(', ')} holds`;
  const text = `no run of your own worker has ${shown}`;
  const next = `list a scenario with your worker under points.${id}.scenarios, or ${sign}`;
  return [{ source: 'your code', state: 'missing', text, next }];
}

/** Any contradiction fails the point. A signed answer can replace only an unknown result. */
function join(sources: readonly SourceResult[], answeredByPerson: boolean): PointResult['state'] {
  const has = (...states: readonly SourceResult['state'][]): boolean =>
    sources.some(({ state }) => states.includes(state));
  if (has('contradicted')) return 'failed';
  if (has('missing', 'stale')) return 'unanswered';
  if (has('unknown') && !answeredByPerson) return 'unanswered';
  return has('ok', 'below-threshold') ? 'answered' : 'unanswered';
}
