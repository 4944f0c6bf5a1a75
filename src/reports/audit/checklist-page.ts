/** The checklist as the page that a release manager signs. */
import {
  type ChecklistReport,
  type DecisionSeed,
  type PointResult,
  risksOfPoint,
} from '../../domain/audit/checklist.ts';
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
} from '../model.ts';
import { coverageTable, factLines } from '../opening.ts';
import {
  briefLines,
  countsText,
  decisionSpan,
  acceptanceLines,
  distinctResults,
  missingLines,
  observedLines,
  openRisks,
  nextTitle,
  sourceText,
  toneOf,
  untestedLines,
  wordOf,
} from './checklist.ts';

const decisionHeads = ['Use case', 'Cost of a duplicate', 'Safer mechanism', 'Role of the lock'];
/** More would push the table off the first screen. */
const maxReasons = { unanswered: 4, passed: 10 } as const;

/** @param runs the path from the page to the folder of the runs */
export function checklistDocument(report: ChecklistReport, runs = '.'): ReportDocument {
  const { service, verdict, at, commit, points, lockServices, signatures } = report;
  const title = `Checklist of ${service}: ${verdict}`;
  const untested = paragraph({
    text: 'No invariant of your code has a current result.',
    tone: 'warn',
  });
  const blocks = blocksOf([
    ...violationLines(report),
    list(verdict === 'failed' ? failuresOf(report, runs) : reasonsOf(report, verdict)),
    ...factLines({
      Commit: [commit ?? 'unknown (not in a Git repository)'],
      'Lock service': lockServices.map(({ system, target }) => target ?? system),
      'Evidence from': report.servers,
    }),
    paragraph({ text: `${countsText(report)} · evaluated at ${at}`, tone: 'faint' }),
    coverageTable(report.coverage) ?? untested,
    section('What ran where', [
      testedTable(report),
      ...factLines({ 'Not tested': untestedLines(report) }),
    ]),
    section('The twelve points', [pointTable(report)]),
    section('Missing evidence', [
      verdict === 'failed' ? list(missingLines(report)) : undefined,
      paragraph(report.remedy && nextTitle),
      codeBlock(report.remedy),
    ]),
    section('Risks', [list(openRisks(report)), ...acceptanceLines(report).map(paragraph)]),
    section('Accepted risks', [list(report.acceptedRisks)]),
    section('Not counted', [list(report.notCounted)]),
    section('Signatures', [
      table(
        ['Signed by', 'Points', 'Date', 'Valid until'],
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

function violationLines({ coverage }: ChecklistReport): Content {
  const [lines = []] = coverage.flatMap(({ invariant, results, finding }) => {
    const under = Object.keys(results).filter((one) => results[one] === 'violated');
    if (under.length === 0 && finding === undefined) return [];
    const where = under.length === 0 ? '' : ` (${under.join(', ')})`;
    const text = `The business rule "${invariant}" was broken in a test${where}.`;
    return [[paragraph({ text, style: 'strong' }), paragraph(finding)]];
  });
  return lines;
}

function failuresOf({ points }: ChecklistReport, runs: string): readonly Phrase[] {
  const failures = points.flatMap(({ sources }) =>
    sources.filter(({ state }) => state === 'contradicted'),
  );
  return distinctResults(failures).map(({ source, text, runId }) => {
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
      .map((line) => `Point ${point.number} (${point.id}): ${line}`),
  );
  const reasons = verdict === 'passed' ? openRisks(report) : open;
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
  const rows = report.points.map((point) => [
    String(point.number),
    { text: wordOf(point).trim(), tone: toneOf(point) },
    {
      lines: [
        point.question,
        ...[...basisOf(point, report), ...observedLines(point)].map((text) => ({
          text,
          tone: 'faint' as const,
        })),
      ],
    },
  ]);
  return table(['', 'Result', 'Question'], rows);
}

/** What blocks the point, or else what answers it. */
function basisOf(point: PointResult, report: ChecklistReport): readonly string[] {
  if (point.state !== 'answered') return briefLines(point, report);
  const clause = (lead: string, sources: PointResult['sources']): readonly string[] => {
    const names = new Set(
      sources.map(({ source }) => source.replace(/ on \S+:\/\/\S+$| \(.*\)$/, '')),
    );
    return names.size === 0 ? [] : [`${lead} ${[...names].join(', ')}`];
  };
  const answers = point.sources.filter(({ state }) => state === 'ok');
  const clauses = [
    ...clause('answered by', answers),
    ...clause('the risk is in', risksOfPoint(point)),
  ];
  return clauses.length === 0 ? [] : [clauses.join('; ')];
}

function pointSection(point: PointResult, decisions: readonly DecisionSeed[]): Block {
  const rows = decisions.map((one) => [one.problem, one.cost, one.mechanism, one.lock]);
  return resultSection(`${point.number}. ${point.question}`, [
    list(point.sources.map(sourceText)),
    point.id === 'alternatives' ? table(decisionHeads, rows) : undefined,
  ]);
}
