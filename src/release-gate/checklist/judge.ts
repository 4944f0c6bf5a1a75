/** Combines the evidence of each point. A point without positive evidence is unanswered. */
import {
  type Checklist,
  type ChecklistReport,
  type PointResult,
  type PointSources,
  type SourceResult,
} from '../model/checklist.ts';
import { decisionSeeds, points, type Point } from './points.ts';
import { answerResult, checkResults, auditRisk, unlistedFindings } from './sources.ts';
import { areWaived } from './waivers.ts';
import { caseEvidence } from './case-evidence.ts';
import {
  hasApplicationFile,
  withServices,
  type SavedEvidence,
  type ServiceEvidence,
} from './evidence.ts';
import { checksLeftToTests } from './lost-lock.ts';
import { overviewOf } from './overview.ts';
import { ruleOf } from './rules.ts';
import { observedFor } from './observed.ts';
import { gatedTracks } from './tracks.ts';

/**
 * Pure: the same checklist, evidence and time give the same report.
 * @param testsOnly adds a verdict on the tests alone, as for a pull request
 */
export function judgeChecklist(
  written: Checklist,
  saved: SavedEvidence,
  testsOnly = false,
): ChecklistReport {
  const tested = withServices(written, saved);
  const evidence = { ...tested, leftToTests: checksLeftToTests(written, tested) };
  const checklist = withBlockers(written, evidence);
  const tracks = gatedTracks(evidence, checklist.points.get('fault-tests')?.maxAgeMs ?? 0);
  const results = points.map((point, at) => ({
    ...judgePoint(point, at + 1, checklist.points.get(point.id), evidence),
    observed: observedFor(point.id, tracks),
  }));
  const has = (state: PointResult['state']): boolean => results.some((one) => one.state === state);
  const overview = overviewOf(checklist, results, evidence);
  const isOpen = has('unanswered') || overview.findings.some(({ waiver }) => waiver === undefined);
  const report: ChecklistReport = {
    service: checklist.service,
    file: checklist.file,
    at: new Date(evidence.nowMs).toISOString(),
    verdict: has('failed') ? 'failed' : isOpen ? 'unanswered' : 'passed',
    ...overview,
    decisions: decisionSeeds,
  };
  return testsOnly
    ? { ...report, testsVerdict: testsVerdict(checklist, evidence, report) }
    : report;
}

/** The tests pass if none leaves a point failed or open, and each tolerated violation has a waiver. */
function testsVerdict(
  checklist: Checklist,
  evidence: ServiceEvidence,
  { tested, findings }: ChecklistReport,
): ChecklistReport['verdict'] {
  const all = [...checklist.points].flatMap(
    ([id, given]) => caseEvidence(id, given, evidence).sources,
  );
  const state = join(all, evidence);
  if (state !== 'answered') return state;
  const isShown = tested.length > 0 && all.some((one) => ['ok', 'tolerated'].includes(one.state));
  const lacksWaiver = findings.some(({ violation, waiver }) => violation && !waiver);
  return isShown && !lacksWaiver ? 'passed' : 'unanswered';
}

/** Adds each serious failed check that no point lists to its usual point, or else to the point `isolation`. */
function withBlockers(checklist: Checklist, evidence: ServiceEvidence): Checklist {
  const all = new Map(checklist.points);
  const blockers = unlistedFindings(checklist, evidence).filter(({ failsPoint }) => failsPoint);
  for (const check of new Set(blockers.map(({ id }) => id))) {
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
    const nothing: SourceResult = {
      source: 'evidence',
      state: 'missing',
      text:
        sources.length === 0
          ? `it lists no evidence; add checks, scenarios or an answer under points.${id}`
          : `the audit found nothing to check; sign an answer under points.${id}, or repeat the audit while a lock is held`,
      needsAnswer: true,
      ...(sources.length === 0 && { absent: true }),
    };
    return { number, id, question, state: 'unanswered', sources: [...sources, nothing] };
  }
  return { number, id, question, state: join(sources, evidence), sources };
}

function sourcesOf(
  point: Point,
  given: PointSources,
  evidence: ServiceEvidence,
): readonly SourceResult[] {
  const { answer } = given;
  const { sources, isTested } = caseEvidence(point.id, given, evidence);
  const tests = [...sources, ...(isTested ? [] : testMissing(point, given, evidence))];
  return [
    ...given.checks.flatMap((check) => checkResults(check, given, evidence)),
    ...auditRisk(given, evidence),
    ...tests,
    ...(answer === undefined ? answerMissing(point) : [answerResult(answer, evidence.nowMs)]),
  ];
}

function answerMissing({ person: text, id }: Point): readonly SourceResult[] {
  if (text === undefined) return [];
  const [source, next] = ['manual sign-off', `sign an answer under points.${id}.answer`];
  return [{ source, state: 'missing', text, next, absent: true, needsAnswer: true }];
}

/** An answer takes the place of a test only if there is no application file to run. */
function testMissing(
  { id }: Point,
  { answer }: PointSources,
  evidence: ServiceEvidence,
): readonly SourceResult[] {
  const { requires } = ruleOf(id);
  const hasFile = hasApplicationFile(evidence);
  if (requires === undefined || (!hasFile && answer !== undefined)) return [];
  const text = `no test or run of your own code covers ${requires.join(', ')}`;
  const missing = { state: 'missing', text, absent: true } as const;
  if (hasFile) return [{ ...missing, source: 'a fault test of your program', need: 'test' }];
  const source = 'a fault test of your own code, or a manual sign-off';
  return [{ ...missing, source, needsAnswer: true }];
}

/** Any contradiction fails the point. An unknown result keeps it open until it has a waiver. */
function join(sources: readonly SourceResult[], evidence: ServiceEvidence): PointResult['state'] {
  const states = sources.map(({ state, findings }) =>
    state === 'unknown' && areWaived(findings, evidence) ? 'waived' : state,
  );
  const has = (...some: readonly SourceResult['state'][]): boolean =>
    states.some((state) => some.includes(state));
  if (has('contradicted')) return 'failed';
  if (has('missing', 'stale', 'unknown')) return 'unanswered';
  return has('ok', 'below-threshold', 'tolerated', 'waived') ? 'answered' : 'unanswered';
}
