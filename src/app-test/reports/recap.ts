/** What a long report of `test` repeats at its end. */
import type { AppReport } from '../../chaos/model/app-report.ts';
import { isFailure } from '../../chaos/model/app-verdicts.ts';
import { invariantRecap } from '../../chaos/reports/recap.ts';
import { diagnosisLines, isAccepted } from './exhibits.ts';
import { needGroups } from './findings.ts';
import { testInvariants } from './results.ts';
import type { TerminalLayout } from './terminal-exhibit.ts';
import { trialOf, trialOrder } from './timeline.ts';

/** Repeats the results of the team's invariants, and the first failure. */
export function recapLines(report: AppReport, layout: TerminalLayout): readonly string[] {
  const { paint, columns } = layout;
  const lines = [
    ...invariantRecap('Your invariants:', testInvariants(report).leading, paint, columns),
    ...firstFailureLines(report, layout),
  ];
  return lines.length === 0 ? [] : ['', ...lines];
}

function firstFailureLines(
  report: AppReport,
  { paint, wrap, command }: TerminalLayout,
): readonly string[] {
  const exhibits = needGroups(report).flatMap((group) => group.exhibits);
  const first = exhibits.flatMap(({ main, findings }) => [main, ...findings]).find(isFailure);
  if (first === undefined) return [];
  const { invariant, kind, fault, summary } = first;
  const trial = trialOf(first, report);
  const order = trial && trialOrder(trial);
  const count = exhibits.filter((exhibit) => !isAccepted(exhibit)).length;
  const name = kind === 'lock' ? `the built-in check ${invariant}` : invariant;
  const rank = count > 1 ? `, the first of ${count} findings` : '';
  return [
    paint.heading(wrap(`Start with ${name} under ${fault}${rank}:`, 4)),
    ...[summary ?? [], order ?? [], diagnosisLines(first)]
      .flat()
      .map((line) => wrap(`  ${line}`, 4)),
    command(`  Replay: ${first.replay}`),
  ];
}
