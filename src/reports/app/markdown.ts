/** An application report as Markdown, for the summary of a CI job. */
import type { AppReport } from '../../domain/run/app-report.ts';
import { escapeMarkdown, printable } from '../../platform/terminal/escape.ts';
import {
  adviceLines,
  conflictLegend,
  needGroups,
  stepText,
  verdictRows,
  type Exhibit,
  type NeedGroup,
} from './findings.ts';
import {
  coverageLines,
  faultTables,
  headline,
  problemText,
  rowLines,
  summary,
  violationTitle,
  type FaultTable,
} from './text.ts';

export function renderAppMarkdown(report: AppReport): string {
  const coverage = list(coverageLines(report));
  const blocks = [
    `# ${escapeMarkdown(summary(report))}`,
    escapeMarkdown(headline(report)),
    list(report.problems.map(problemText)),
    ...needGroups(report).flatMap(groupBlocks),
    ...verdictBlocks(report),
    ...faultTables(report).flatMap(tableBlocks),
    ...(coverage === '' ? [] : ['## Not covered', coverage]),
  ];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}

function tableBlocks({ fault, heading, rows }: FaultTable): readonly string[] {
  const cells = rows.map(({ channel, request, result }) => [channel, request, result]);
  return [`## Fault: ${fault}`, table(['Service', heading, 'Result'], cells.map(escaped))];
}

function verdictBlocks(report: AppReport): readonly string[] {
  const rows = verdictRows(report).map(({ invariant, result }) => escaped([invariant, result]));
  return rows.length === 0 ? [] : ['## Invariants', table(['Invariant', 'Verdict'], rows)];
}

function groupBlocks({ title, result, exhibits }: NeedGroup): readonly string[] {
  return [`## ${title}: ${escapeMarkdown(result)}`, ...exhibits.flatMap(exhibitBlocks)];
}

function exhibitBlocks({ findings, steps, lines, replay }: Exhibit): readonly string[] {
  const rows = steps.map((step, index) => {
    const text = escapeMarkdown(stepText(step));
    const cell = step.conflict === true ? `**${text}**` : text;
    const number = `${index + 1}${step.conflict === true ? ' !' : ''}`;
    return [number, ...(step.instance === 'A' ? [cell, ''] : ['', cell])];
  });
  return [
    ...findings.flatMap((one) => [
      `### ${escapeMarkdown(violationTitle(one))}`,
      list(rowLines(one)),
    ]),
    rows.length === 0 ? list(lines, '1.') : table(['Step', 'A', 'B'], rows),
    escapeMarkdown(conflictLegend(steps) ?? ''),
    list([...new Set(findings.flatMap(adviceLines))]),
    'Replay:',
    printable(replay).replace(/^/gm, '    '),
  ];
}

function escaped(cells: readonly string[]): readonly string[] {
  return cells.map(escapeMarkdown);
}

function table(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  return [heads, heads.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}

function list(lines: readonly string[], marker = '-'): string {
  return lines.map((line) => `${marker} ${escapeMarkdown(line)}`).join('\n');
}
