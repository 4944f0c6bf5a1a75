/** Combines the evidence of each point. A point without positive evidence is unanswered. */
import {
  manualSignOff,
  type Checklist,
  type ChecklistReport,
  type PointResult,
  type PointSources,
  type SourceResult,
} from '../model/checklist.ts';
import { decisionSeeds, points, type Point } from './points.ts';
import { answerResult, checkResults, auditRisk, unlistedBlockers } from './sources.ts';
import { caseEvidence } from './case-evidence.ts';
import { withServices, type SavedEvidence, type ServiceEvidence } from './evidence.ts';
import { overviewOf } from './overview.ts';
import { ruleOf, faultOption, faultsToShow } from './rules.ts';
import { observedFor } from './observed.ts';
import { decidingTracks } from './tracks.ts';

/** Pure: the same checklist, evidence and time give the same report. */
export function judgeChecklist(written: Checklist, saved: SavedEvidence): ChecklistReport {
  const evidence = withServices(written, saved);
  const checklist = withBlockers(written, evidence);
  const tracks = decidingTracks(evidence, checklist.points.get('fault-tests')?.maxAgeMs ?? 0);
  const results = points.map((point, at) => ({
    ...judgePoint(point, at + 1, checklist.points.get(point.id), evidence),
    observed: observedFor(point.id, tracks),
  }));
  const has = (state: PointResult['state']): boolean => results.some((one) => one.state === state);
  return {
    service: checklist.service,
    file: checklist.file,
    at: new Date(evidence.nowMs).toISOString(),
    verdict: has('failed') ? 'failed' : has('unanswered') ? 'unanswered' : 'passed',
    ...overviewOf(checklist, results, tracks, evidence),
    decisions: decisionSeeds,
  };
}

/** Adds each serious failed check that no point lists to its usual point, or else to the point `isolation`. */
function withBlockers(checklist: Checklist, evidence: ServiceEvidence): Checklist {
  const all = new Map(checklist.points);
  for (const check of unlistedBlockers(checklist, evidence)) {
    const common = points.find(({ checks = [] }) => checks.includes(check));
    const id = common?.id ?? evidence.usualPointOf?.(check) ?? 'isolation';
    const point = all.get(id);
    if (point !== undefined) all.set(id, { ...point, checks: [...point.checks, check] });
  }
  return { ...checklist, points: all };
}

function judgePoint(
  point: Point,
  number: number,
  given: PointSources | undefined,
  evidence: ServiceEvidence,
): PointResult {
  const { id, question } = point;
  const sources = given === undefined ? [] : sourcesOf(point, given, evidence);
  if (given === undefined || sources.every(({ state }) => state === 'idle' || state === 'risk')) {
    const next = `add checks, scenarios or an answer under points.${id}`;
    const nothing: SourceResult = {
      source: 'evidence',
      state: 'missing',
      text:
        sources.length === 0
          ? 'this checklist point lists no evidence'
          : `the audit found nothing to check; sign an answer under points.${id}, or repeat the audit while a lock is held`,
      next,
      ...(sources.length === 0 && { absent: true }),
    };
    return { number, id, question, state: 'unanswered', sources: [...sources, nothing] };
  }
  const person =
    given.answer === undefined ? undefined : answerResult(given.answer, evidence.nowMs);
  return { number, id, question, state: join(point, sources, person?.state === 'ok'), sources };
}

function sourcesOf(
  point: Point,
  given: PointSources,
  evidence: ServiceEvidence,
): readonly SourceResult[] {
  const { answer } = given;
  const { sources, isTested } = caseEvidence(point.id, given, evidence);
  const isShown = sources.some(({ state }) => state === 'ok');
  const checks = given.checks.flatMap((check) =>
    checkResults(check, given, evidence).filter(
      ({ state }) => !(isShown && check === point.declaration && state === 'unknown'),
    ),
  );
  return [
    ...checks,
    ...auditRisk(given, evidence),
    ...sources,
    ...(answer === undefined
      ? answerMissing(point, evidence, isTested)
      : [answerResult(answer, evidence.nowMs)]),
  ];
}

function answerMissing(
  { person, id }: Point,
  { files }: ServiceEvidence,
  isTested: boolean,
): readonly SourceResult[] {
  const sign = `sign an answer under points.${id}.answer`;
  if (person !== undefined)
    return [{ source: manualSignOff, state: 'missing', text: person, next: sign, absent: true }];
  const { requires } = ruleOf(id);
  if (requires === undefined || isTested) return [];
  const text = `no test or run of your own code covers ${requires.join(', ')}`;
  const next = `run fencepost test or a scenario with your own worker, or ${sign}`;
  const fault = faultOption(faultsToShow(requires));
  const app = files.find(({ isApplication }) => isApplication);
  const need = app && ({ kind: 'test', file: app.file, fault } as const);
  return [
    {
      source: 'a fault test of your own code, or a manual sign-off',
      state: 'missing',
      text,
      next,
      absent: true,
      need,
    },
  ];
}

/** Any contradiction fails the point. A signed answer can replace only an unknown result. */
function join(
  { requiresPass }: Point,
  sources: readonly SourceResult[],
  answeredByPerson: boolean,
): PointResult['state'] {
  const has = (...states: readonly SourceResult['state'][]): boolean =>
    sources.some(({ state }) => states.includes(state));
  if (has('contradicted')) return 'failed';
  if (has('missing', 'stale')) return 'unanswered';
  if (has('unknown') && !answeredByPerson) return 'unanswered';
  if (requiresPass === true && has('below-threshold') && !answeredByPerson) return 'unanswered';
  return has('ok', 'below-threshold', 'tolerated') ? 'answered' : 'unanswered';
}
