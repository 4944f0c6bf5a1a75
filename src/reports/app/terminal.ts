/** An application report for a terminal. */
import type { AppReport, Finding } from '../../domain/run/app-report.ts';
import { printable } from '../../platform/terminal/escape.ts';
import type { Paint } from '../../platform/terminal/paint.ts';
import { displayWidth, fitCells, hang, padCells } from '../../platform/terminal/width.ts';
import {
  coverageLines,
  expiryNote,
  faultTables,
  headline,
  problemText,
  rowLines,
  summary,
  tones,
  violationTitle,
  type FaultTable,
} from './text.ts';

/** The width of the table when the output is not a terminal. */
const defaultColumns = 110;
const minRequestCells = 36;

export function renderAppTerminal(
  report: AppReport,
  paint: Paint,
  columns: number | undefined,
): string {
  const wrap = (line: string, indent = 2): string =>
    hang(printable(line), indent, columns).join('\n');
  const findingLines = (finding: Finding, at: number): readonly string[] => [
    paint[finding.confirmed ? 'bad' : 'warn'](wrap(violationTitle(finding))),
    ...rowLines(finding).map((row) => wrap(`    ${row}`, 6)),
    ...(report.findings[at - 1]?.trial === finding.trial
      ? ['  Same order of events as above.']
      : finding.interleaving.map((step, index) => wrap(`  ${index + 1}. ${step}`, 5))),
    expiryNote(finding),
    wrap(`Fix: ${finding.fix}`),
    `Replay: ${printable(finding.replay)}`,
  ];
  const coverage = coverageLines(report).map((line) => wrap(`  - ${line}`, 4));
  const blocks = [
    [paint.heading(wrap(headline(report)))],
    ...faultTables(report).map((table) =>
      pointTable(table, report, paint, columns ?? defaultColumns),
    ),
    ...report.findings.map(findingLines),
    report.problems.map((problem) => paint.warn(wrap(problemText(problem)))),
    coverage.length === 0 ? [] : ['Not covered:', ...coverage],
    [paint[tones[report.outcome]](wrap(summary(report)))],
  ];
  return `${blocks
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`;
}

function pointTable(
  { fault, heading, rows }: FaultTable,
  report: AppReport,
  paint: Paint,
  columns: number,
): readonly string[] {
  const widest = (field: 'channel' | 'request' | 'result'): number =>
    Math.max(...rows.map((row) => displayWidth(row[field])));
  const channelCells = widest('channel') + 2;
  const cells = Math.max(
    minRequestCells,
    Math.min(channelCells + widest('request'), columns - widest('result') - 4),
  );
  const left = (text: string): string => `  ${padCells(fitCells(printable(text), cells), cells)}  `;
  return [
    paint.faint(
      left(heading.includes(fault) ? heading : `${fault}: ${heading}`) +
        (report.outcome === 'listed' ? 'trial' : 'result'),
    ),
    ...rows.flatMap(({ channel, request, result, tone }) =>
      hang(result, 2, Math.max(20, columns - cells - 4)).map(
        (line, index) =>
          left(index === 0 ? padCells(channel, channelCells) + request : '') + paint[tone](line),
      ),
    ),
  ];
}
