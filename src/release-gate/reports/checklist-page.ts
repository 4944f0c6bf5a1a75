/** The checklist as the page that a release manager signs. */
import {
  type ChecklistReport,
  type DecisionSeed,
  type PointResult,
  type SourceResult,
} from '../model/checklist.ts';
import {
  blocksOf,
  codeBlock,
  list,
  paragraph,
  resultSection,
  section,
  table,
  type Block,
  type ReportDocument,
  type Content,
  type Phrase,
  type Picture,
  type TextSpan,
} from '../../base/reports/model.ts';
import { invariantTable } from '../../chaos/reports/invariant-table.ts';
import { factLines } from '../../chaos/reports/opening.ts';
import {
  briefLines,
  codeLines,
  countsText,
  distinctResults,
  missingLines,
  observedLines,
  openRisks,
  nextTitle,
  sourceText,
  labelOf,
  untestedLines,
  resultsBySubject,
  sourceWords,
} from './checklist.ts';
import { contradictions, decisionSpan, waiverLines, waiversTitle } from './decision.ts';

const decisionHeads = ['Use case', 'Cost of a duplicate', 'Safer mechanism', 'Role of the lock'];
const reasonTitles = {
  passed: 'Waived risks',
  failed: 'What failed',
  unanswered: 'What is missing',
} as const;
const noResults = 'No invariant of your code has a current result.';
/** More would fill the first screen. */
const maxReasons = { unanswered: 4, passed: 10 } as const;

/**
 * @param runs the path from the page to the folder of the runs
 * @param pictureOf the timeline of the first violation of a saved run or test
 */
export function checklistDocument(
  report: ChecklistReport,
  runs = '.',
  pictureOf: (runId: string) => Picture | undefined = () => undefined,
): ReportDocument {
  const { service, verdict, at, commit, points, lockServices, signatures } = report;
  const title = `Checklist of ${service}: ${verdict}`;
  const tables = [...resultsBySubject(report)].flatMap(([subject, results]) => [
    paragraph({ text: `Invariants of ${subject}`, style: 'strong' }),
    ...invariantTable(results),
  ]);
  const reasons = list(
    verdict === 'failed' ? failuresOf(report, runs) : reasonsOf(report, verdict),
  );
  const waivers = waiverLines(report).join('\n');
  const blocks = blocksOf([
    ...(tables.length > 0 ? tables : [paragraph({ text: noResults, tone: 'warn' })]),
    ...findingLines(report),
    ...violationTimeline(report, pictureOf),
    paragraph(reasons && { text: reasonTitles[verdict], style: 'strong' }),
    reasons,
    ...factLines({
      Commit: [commit ?? 'unknown (Git does not track this folder)'],
      Code: codeLines({ ...report, commit: undefined }),
      'Lock service': lockServices.map(({ system, target }) => target ?? system),
      'Evidence from': report.servers,
    }),
    paragraph({ text: `${countsText(report)} · evaluated at ${at}`, tone: 'faint' }),
    section('What ran where', [
      testedTable(report),
      ...factLines({ 'Not tested': untestedLines(report) }),
    ]),
    section('The twelve questions', [pointTable(report)]),
    section('Missing evidence', [
      verdict === 'failed' ? list(missingLines(report)) : undefined,
      paragraph(report.remedy && nextTitle),
      codeBlock(report.remedy),
    ]),
    section('Risks', [
      list(openRisks(report)),
      ...(waivers === '' ? [] : [paragraph(waiversTitle(report)), codeBlock(waivers)]),
    ]),
    section('Accepted risks', [list(report.acceptedRisks)]),
    section('Not counted', [list(report.notCounted)]),
    section('Signatures', [
      table(
        ['Signed by', 'Questions', 'Date', 'Valid until'],
        signatures.map((one) => [one.who, one.points.join(', '), one.when, one.expires]),
      ) ?? paragraph('No answer is signed.'),
    ]),
    section(
      'All evidence and answers',
      points.map((point) => pointSection(point, report.decisions)),
      'unprinted',
    ),
  ]);
  return { title, verdict: decisionSpan(report), blocks };
}

/** The data and the cause of the first violation. */
function findingLines({ coverage }: ChecklistReport): Content {
  const first = coverage.find(({ finding }) => finding !== undefined);
  if (first === undefined) return [];
  return [paragraph([{ text: `${first.invariant}:`, style: 'strong' }, ` ${first.finding ?? ''}`])];
}

function violationTimeline(
  report: ChecklistReport,
  pictureOf: (runId: string) => Picture | undefined,
): Content {
  const [picture] = contradictions(report).flatMap(({ runId }) =>
    runId === undefined ? [] : (pictureOf(runId) ?? []),
  );
  return [paragraph(picture && { text: `The ${picture.label}:`, tone: 'faint' }), picture];
}

function failuresOf(report: ChecklistReport, runs: string): readonly Phrase[] {
  return distinctResults(contradictions(report)).map(({ source, text, runId }) => {
    const page = `${runs}/${runId ?? ''}/report.html`;
    return [
      `${source}: ${text}`,
      ...(runId === undefined ? [] : ['. Timeline: ', { text: `${runId}/report.html`, page }]),
    ];
  });
}

function reasonsOf(report: ChecklistReport, verdict: keyof typeof maxReasons): readonly string[] {
  const open = report.points.flatMap((point) =>
    briefLines(point, report)
      .slice(0, 1)
      .map((line) => `Question ${point.number} (${point.id}): ${line}`),
  );
  const reasons = verdict === 'passed' ? report.acceptedRisks : [...open, ...openRisks(report)];
  const max = maxReasons[verdict];
  const shown =
    reasons.length <= max
      ? reasons
      : [...reasons.slice(0, max - 1), `${reasons.length - max + 1} more below.`];
  return [...missingLines(report), ...shown];
}

function testedTable({ tested }: ChecklistReport): Block | undefined {
  return table(
    ['Code', 'Servers', 'Faults'],
    tested.map(({ subject, servers, faults, isSample }) => [
      subject,
      servers,
      `${isSample ? 'One trial each: ' : ''}${faults.join(', ')}`,
    ]),
  );
}

function pointTable(report: ChecklistReport): Block | undefined {
  const rows = report.points.map((point) => {
    const { words, tone } = labelOf(point);
    const question = { text: point.question, style: 'strong' } as const;
    const lines = [question, ...answerLines(point), ...evidenceLines(point, report)];
    return [String(point.number), { text: words, tone }, { lines }];
  });
  return table(['', 'Result', 'Question, answer and evidence'], rows);
}

/** An answer that fails its point is among the evidence that blocks it. */
function answerLines({ sources }: PointResult): readonly string[] {
  return sources
    .filter(({ isAnswer, state }) => isAnswer === true && state === 'ok')
    .map(({ source, text }) => `Answer of ${source}: ${text}`);
}

/** What blocks the point, or else what supports it. */
function evidenceLines(point: PointResult, report: ChecklistReport): readonly TextSpan[] {
  const lines = point.state === 'answered' ? supportLines(point) : briefLines(point, report);
  return [...lines, ...observedLines(point)].map((text) => ({ text, tone: 'faint' }));
}

/** The sections about risks have their texts. */
function supportLines({ sources }: PointResult): readonly string[] {
  return sources
    .filter(({ isAnswer, absent, state }) => !isAnswer && !absent && state !== 'idle')
    .map((one) => (one.findings ? `risk: ${one.title ?? one.source}` : evidenceText(one)));
}

/** The top of the page names the servers, and its details name the runs. */
export function evidenceText({ source, title, state, text }: SourceResult): string {
  const name = source.replace(/ on \S+:\/\/\S+$/, '');
  const subject = title === undefined ? name : `${title} (audit ${name})`;
  const result = text.replaceAll(/ in run \d{8}-\d{6}-\w+/g, '');
  return `${state === 'ok' ? '' : `${sourceWords[state]}: `}${subject}: ${result}`;
}

function pointSection(point: PointResult, decisions: readonly DecisionSeed[]): Block {
  const rows = decisions.map((one) => [one.problem, one.cost, one.mechanism, one.lock]);
  return resultSection(`${point.number}. ${point.question}`, [
    list(point.sources.map(sourceText)),
    point.id === 'alternatives' ? table(decisionHeads, rows) : undefined,
  ]);
}
