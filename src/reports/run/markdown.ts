/** A run as Markdown, for pull requests and tickets. */
import type { CellReport, RunReport } from '../../domain/run/run-report.ts';
import { escapeMarkdown } from '../../platform/terminal/escape.ts';
import {
  cellName,
  controlText,
  notApplicableLines,
  problemTexts,
  retryLines,
  shardProblemLines,
  shortfallText,
  summaryText,
  survivalTable,
  verdictText,
} from './words.ts';

export function renderMarkdown(report: RunReport): string {
  const cells = report.cells.map((cell) => cellText(cell, report));
  const about = `Run ${report.runId}, seed ${report.seed}, fencepost ${report.tool}.`;
  return `# ${escapeMarkdown(summaryText(report))}\n\n${escapeMarkdown(about)}\n${[
    ...section(
      'Shards',
      shardProblemLines(report).map((line) => `- ${escapeMarkdown(line)}`),
    ),
    ...overview(report),
    ...leftOut(report),
    ...section(
      'Retries',
      retryLines(report).map((line) => `- ${escapeMarkdown(line)}`),
    ),
  ].join('\n')}\n${cells.join('\n')}`;
}

function overview(report: RunReport): readonly string[] {
  const table = survivalTable(report);
  if (table === undefined) return [];
  const { columns, rows } = table;
  const line = (texts: readonly string[]): string => `| ${texts.map(escapeMarkdown).join(' | ')} |`;
  return [
    '',
    line(['', ...columns]),
    `|${' --- |'.repeat(columns.length + 1)}`,
    ...rows.map(({ scenario, cells }) => line([scenario, ...cells.map(({ text }) => text)])),
    '',
  ];
}

function leftOut(report: RunReport): readonly string[] {
  const lines = notApplicableLines(report).map((line) => `- ${escapeMarkdown(line)}`);
  return lines.length === 0 ? [] : ['', 'Not applicable:', '', ...lines, ''];
}

function cellText(cell: CellReport, report: RunReport): string {
  const shortfalls = shortfallText(cell);
  const rows = [
    ...(cell.main?.invariants ?? []).map((one) => [
      one.invariant,
      verdictText(one),
      one.because ?? one.note,
    ]),
    ...cell.controls.map((one) => [`control ${one.mutate}`, controlText(one), one.note]),
    ...(shortfalls === undefined ? [] : [['too few replicas confirmed (WAIT)', shortfalls, '']]),
  ];
  const faults = (cell.main?.faults ?? []).flatMap(({ fault, target, proven, evidence }) => [
    `- ${escapeMarkdown(`${fault} of ${target}: ${proven ? 'proven' : 'NOT PROVEN'}`)}`,
    ...evidence.map(
      ({ source, fact, holds }) =>
        `  - ${escapeMarkdown(`${holds ? '' : 'not confirmed: '}${source}: ${fact}`)}`,
    ),
  ]);
  const problems = problemTexts(cell).map((problem) => `- ${escapeMarkdown(problem)}`);
  return [
    `## ${escapeMarkdown(cellName(cell, report))}: ${cell.outcome}`,
    '',
    escapeMarkdown(cell.title),
    '',
    ...(rows.length === 0 ? [] : ['| | verdict | |', '| --- | --- | --- |']),
    ...rows.map((row) => `| ${row.map(escapeMarkdown).join(' | ')} |`),
    ...section('Faults', faults),
    ...section('Missing evidence', problems),
    '',
  ].join('\n');
}

function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', `### ${title}`, '', ...lines];
}
