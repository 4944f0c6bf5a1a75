/** What a test that passed has covered. */
import { amount } from '../../base/domain/amount.ts';
import type { AppReport } from '../../chaos/model/app-report.ts';
import type { TestScope } from '../../chaos/model/test-progress.ts';

export function coveredLines(report: AppReport): readonly string[] {
  const { scope, outcome } = report;
  if (scope === undefined || outcome !== 'passed') return [];
  return [
    `Operations: ${operationsText(scope, report)}.`,
    `Callers: ${callersText(scope, report)}.`,
    `Schedules: ${schedulesText(report)}.`,
    ...(scope.ignored.length > 0 ? [`Ignored by serial: ${scope.ignored.join(', ')}.`] : []),
  ];
}

function operationsText({ operations: names }: TestScope, { operations = [] }: AppReport): string {
  const text = names.join('; ') || 'one run of the program';
  const apart = operations.filter(({ outcome }) => outcome === 'no-conflict').length;
  return apart === 0
    ? text
    : `${text}. Of ${amount(operations.length, 'combination')}, ${apart} had no conflict`;
}

function callersText({ callers, operations }: TestScope, report: AppReport): string {
  if (operations.length === 0)
    return callers === 'one' ? 'two identical instances' : 'two different instances';
  if (callers === 'two')
    return report.operations === undefined
      ? 'two, one as A and one as B'
      : 'one twice, and two different ones';
  return operations.length === 1
    ? 'one. A and B sent identical requests'
    : 'one. A and B were the same caller';
}

function schedulesText({ trials, faults, equivalent }: AppReport): string {
  const ran = trials.filter(({ outcome }) => outcome === 'passed' || outcome === 'violated');
  const overlaps = ran.filter(({ fault }) => fault === 'overlap');
  const inOne = overlaps.filter(({ variant }) => variant === 'same-process').length;
  const twice = overlaps.filter(({ pair }) => pair !== undefined).length;
  const counts: readonly (readonly [number, string])[] = [
    [overlaps.length - inOne - twice, 'in which B runs while A is delayed'],
    [twice, 'in which both are delayed in turn'],
    [inOne, 'in one process'],
    ...faults
      .filter((fault) => fault !== 'overlap')
      .map(
        (fault) =>
          [ran.filter((one) => one.fault === fault).length, `with the fault ${fault}`] as const,
      ),
  ];
  const text = counts.flatMap(([count, what]) => (count > 0 ? `${count} ${what}` : [])).join(', ');
  const skipped = equivalent?.count ?? 0;
  return skipped === 0
    ? text
    : `${text}. They also stand for ${amount(skipped, 'equivalent schedule')}`;
}
