/** An application report as Markdown, for the summary of a CI job. */
import type { AppReport, Finding } from '../../domain/run/app-report.ts';
import { escapeMarkdown, printable } from '../../platform/terminal/escape.ts';
import {
  coverageLines,
  expiryNote,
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
    ...faultTables(report).flatMap(tableBlocks),
    ...report.findings.flatMap(findingBlocks),
    ...(coverage === '' ? [] : ['## Not covered', coverage]),
  ];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}

function tableBlocks({ fault, heading, rows }: FaultTable): readonly string[] {
  const lines = rows.map(
    ({ channel, request, result }) =>
      `| ${[channel, request, result].map(escapeMarkdown).join(' | ')} |`,
  );
  return [
    `## Fault: ${fault}`,
    [`| Service | ${heading} | Result |`, '| --- | --- | --- |', ...lines].join('\n'),
  ];
}

function findingBlocks(finding: Finding): readonly string[] {
  return [
    `## ${escapeMarkdown(violationTitle(finding))}`,
    list(rowLines(finding)),
    list(finding.interleaving, '1.'),
    `${expiryNote(finding)} Fix: ${escapeMarkdown(finding.fix)} Replay:`,
    printable(finding.replay).replace(/^/gm, '    '),
  ];
}

function list(lines: readonly string[], marker = '-'): string {
  return lines.map((line) => `${marker} ${escapeMarkdown(line)}`).join('\n');
}
