/** The table of invariants and faults with which a report begins, in every format. */
import { amount } from '../../base/domain/amount.ts';
import { isCustomFault, traitsOf } from '../fault-table/table.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { marks } from '../result/coverage.ts';
import { noFault } from '../result/of-run.ts';
import type { InvariantMark, InvariantResult } from '../result/invariant-results.ts';
import { type Paint, plainPaint } from '../../base/platform/terminal/paint.ts';
import { displayWidth, hang } from '../../base/platform/terminal/width.ts';
import {
  table,
  type Table,
  type TestCase,
  type TextSpan,
  type TonedText,
} from '../../base/reports/model.ts';
import { oneLine, tableLines } from '../../base/reports/writers/terminal.ts';

/** Says what happened under a fault. */
export type DescribeFault = (fault: string) => string;

/** The other faults have an `event` in their traits. */
const faultTexts: ReadonlyMap<string, string> = new Map([
  [noFault, 'the workers take turns'],
  ['overlap', 'two instances run at once'],
  ['error', 'a request fails'],
  ['pause', 'the holder stalls past its lease'],
  ['expiry', 'the lease expires'],
  ['crash', 'the holder is killed'],
  ['stop', 'the holder gets SIGTERM'],
  ['lose-reply', 'a reply is lost'],
  ['cut', 'the holder is cut off'],
  ['waiter', 'an instance waits for the lock'],
  ['lock-request', 'a lock request fails'],
  ['slow-holder', 'the work outlasts the lease'],
]);

export function describeFault(fault: string): string {
  if (faultTexts.has(fault) || isCustomFault(fault)) return faultTexts.get(fault) ?? '';
  return traitsOf(fault).statements?.event ?? '';
}

const markSpans: Readonly<Record<InvariantMark, TonedText>> = {
  violated: { text: 'VIOLATED', tone: 'bad' },
  accepted: { text: 'violated (accepted)', tone: 'warn' },
  inconclusive: { text: 'inconclusive', tone: 'warn' },
  held: { text: 'held', tone: 'good' },
  'not-tested': { text: 'not tested', tone: 'faint' },
};

function briefSpan({ result, count, isPartial }: InvariantResult): TonedText {
  const isOpen = result === 'held' && count > 0 && isPartial;
  return isOpen ? { text: 'held so far', tone: 'warn' } : markSpans[result];
}

function resultSpan(one: InvariantResult): TonedText {
  const span = briefSpan(one);
  if (one.result !== 'held' || one.count === 0) return span;
  return { ...span, text: `${span.text} (${amount(one.count, one.unit)})` };
}

/** The results of each fault. Those with a violation come first. */
function byFault(
  results: readonly InvariantResult[],
): readonly (readonly [string, readonly InvariantResult[]])[] {
  const isBroken = (row: readonly InvariantResult[]): number =>
    Number(row.some(({ result }) => result === 'violated'));
  return [...groupBy(results, ({ fault }) => fault)].sort(
    ([, a], [, b]) => isBroken(b) - isBroken(a),
  );
}

/** One row for each fault, and one column for each invariant of one subject. */
export function invariantTable(
  results: readonly InvariantResult[],
  describe: DescribeFault = describeFault,
): Table<TextSpan> | undefined {
  const invariants = new Set(results.map(({ invariant }) => invariant));
  const rows = byFault(results).map(([fault, row]): readonly TextSpan[] => [
    { text: fault },
    { text: describe(fault), tone: 'faint' },
    ...row.map(resultSpan),
  ]);
  return table(['fault', 'what happens', ...invariants], rows);
}

/** If the table is too wide, the descriptions move below it, and further invariants get a table of their own. */
export function invariantLines(
  results: readonly InvariantResult[],
  paint: Paint,
  columns: number,
  describe: DescribeFault = describeFault,
): readonly string[] {
  const whole = invariantTable(results, describe);
  if (whole === undefined || fits(whole, columns)) return tableLines(whole, paint);
  const legend = whole.rows.flatMap(([fault, what]) =>
    fault && what?.text ? `${fault.text}: ${what.text}` : [],
  );
  return [
    ...narrowTables(whole, columns).flatMap((part, at) => [
      ...(at === 0 ? [] : ['']),
      ...tableLines(part, paint),
    ]),
    ...(legend.length === 0 ? [] : hang(oneLine(`  (${legend.join('; ')})`), 3, columns)).map(
      (line) => paint.faint(line),
    ),
  ];
}

/** One sentence for each invariant, such as `paid-once: held under overlap, pause; not tested under crash`. The worst come first. */
export function invariantSentences(results: readonly InvariantResult[]): readonly TonedText[] {
  const rank = ({ result }: InvariantResult): number => marks.indexOf(result);
  const sorted = results.toSorted((a, b) => rank(a) - rank(b));
  return [...groupBy(sorted, ({ invariant }) => invariant)].map(([invariant, own]) => {
    const spans = own.map((one) => ({ ...briefSpan(one), fault: one.fault }));
    const texts = [...groupBy(spans, ({ text }) => text)].map(
      ([text, same]) => `${text} ${underFaults(same.map(({ fault }) => fault))}`,
    );
    return { text: `${invariant}: ${texts.join('; ')}`, tone: spans[0]?.tone ?? 'faint' };
  });
}

/** Such as `without a fault and under pause, crash`. */
function underFaults(faults: readonly string[]): string {
  const injected = faults.filter((fault) => fault !== noFault);
  return [
    ...(injected.length < faults.length ? ['without a fault'] : []),
    ...(injected.length > 0 ? [`under ${injected.join(', ')}`] : []),
  ].join(' and ');
}

function fits(part: Table<TextSpan>, columns: number): boolean {
  return tableLines(part, plainPaint).every((line) => displayWidth(line) <= columns);
}

const firstInvariantColumn = 2;

function narrowTables(whole: Table<TextSpan>, columns: number): readonly Table<TextSpan>[] {
  const partOf = (from: number, to: number): Table<TextSpan> => {
    const isKept = (_: unknown, at: number): boolean => at === 0 || (at >= from && at < to);
    const rows = whole.rows.map((row) => row.filter(isKept));
    return { ...whole, heads: whole.heads.filter(isKept), rows };
  };
  const parts: Table<TextSpan>[] = [];
  let from = firstInvariantColumn;
  while (from < whole.heads.length) {
    let to = from + 1;
    while (to < whole.heads.length && fits(partOf(from, to + 1), columns)) to += 1;
    parts.push(partOf(from, to));
    from = to;
  }
  return parts;
}

/** Such as `paid-once was violated under pause, crash`. Undefined if no invariant was. */
export function violationText(results: readonly InvariantResult[]): string | undefined {
  const violated = results
    .filter(({ result }) => result === 'violated')
    .sort((a, b) => Number(b.isDeclared) - Number(a.isDeclared));
  const texts = [...groupBy(violated, ({ invariant }) => invariant)].map(([invariant, same]) => {
    const faults = new Set(same.map(({ fault }) => fault));
    const where = faults.has(noFault) ? 'without a fault' : `under ${[...faults].join(', ')}`;
    return `${invariant} was violated ${where}`;
  });
  return texts.length === 0 ? undefined : texts.join('; ');
}

/**
 * A case passes only if its invariant held. Other cases of the report say why evidence is missing.
 * @param hasFailed whether the report as a whole is a failure
 */
export function invariantCases(
  results: readonly InvariantResult[],
  hasFailed: boolean,
): readonly TestCase[] {
  return byFault(results)
    .flatMap(([, row]) => row)
    .map((one): TestCase => {
      const name = `invariant ${one.invariant} under ${one.fault}`;
      if (one.result === 'held') return { name, className: one.subject };
      const kind = hasFailed && one.result === 'violated' ? 'failure' : 'skipped';
      return { name, className: one.subject, result: { kind, message: resultSpan(one).text } };
    });
}
