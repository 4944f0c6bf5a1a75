/** The end of a report whose beginning has scrolled off the screen. */
import type { AppReport } from '../../domain/run/app-report.ts';
import { isFailure } from '../../domain/run/app-verdicts.ts';
import { printable } from '../../platform/terminal/escape.ts';
import { invariantSentences } from '../invariant-table.ts';
import { diagnosisLines } from './exhibits.ts';
import { needGroups } from './findings.ts';
import { testInvariants } from './results.ts';
import type { TerminalLayout } from './terminal-exhibit.ts';

/** Repeats the results of the team's invariants, and the first of several failures. */
export function recapLines(report: AppReport, layout: TerminalLayout): readonly string[] {
  const { paint, wrap } = layout;
  const declared = testInvariants(report).leading.filter(({ isDeclared }) => isDeclared);
  const lines = [
    ...(declared.length === 0 ? [] : [paint.heading('Your invariants:')]),
    ...invariantSentences(declared).map(({ text, tone }) => paint[tone](wrap(`  ${text}`, 4))),
    ...firstFailureLines(report, layout),
  ];
  return lines.length === 0 ? [] : ['', ...lines];
}

function firstFailureLines(report: AppReport, { paint, wrap }: TerminalLayout): readonly string[] {
  const exhibits = needGroups(report).flatMap((group) => group.exhibits);
  const first = exhibits.flatMap(({ main, findings }) => [main, ...findings]).find(isFailure);
  if (first === undefined || exhibits.length === 1) return [];
  return [
    paint.heading('Start with this finding:'),
    ...diagnosisLines(first).map((line) => wrap(`  ${line}`, 4)),
    `  Replay: ${printable(first.replay)}`,
  ];
}
