/** An application report as Markdown, for the summary of a CI job. */
import type { AppReport, Finding } from '../../domain/run/app-report.ts';
import { escapeMarkdown, printable } from '../../platform/terminal/escape.ts';
import {
  coverageLines,
  expiryNote,
  headline,
  pointRows,
  problemText,
  rowLines,
  summary,
  violationTitle,
} from './text.ts';

export function renderAppMarkdown(report: AppReport): string {
  const rows = pointRows(report).map(
    ({ channel, request, result }) =>
      `| ${[channel, request, result].map(escapeMarkdown).join(' | ')} |`,
  );
  const coverage = list(coverageLines(report));
  const blocks = [
    `# ${escapeMarkdown(summary(report))}`,
    escapeMarkdown(headline(report)),
    list(report.problems.map(problemText)),
    rows.length === 0
      ? ''
      : ['| Service | A paused before | Result |', '| --- | --- | --- |', ...rows].join('\n'),
    ...report.findings.flatMap(findingBlocks),
    ...(coverage === '' ? [] : ['## Not covered', coverage]),
  ];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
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
