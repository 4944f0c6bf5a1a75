/** The table with which a report begins, in every format: a row for each invariant, and a column for each fault. */
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { isCustomFault, traitsOf } from '../fault-table/table.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { coreFaults, faultTitle, isCoreFault } from '../model/core.ts';
import { noFault } from '../result/of-run.ts';
import { marks, type InvariantMark, type InvariantResult } from '../result/invariant-results.ts';
import { plainPaint, type Paint } from '../../base/platform/terminal/paint.ts';
import { displayWidth, hang, padCells } from '../../base/platform/terminal/width.ts';
import {
  paragraph,
  table,
  type Content,
  type TestCase,
  type TonedText,
} from '../../base/reports/model.ts';
import { oneLine, tableLines } from '../../base/reports/writers/terminal.ts';

export const situationsLegend =
  'Pause includes expiry, takeover and resumption. Each loss has a takeover too.';

/** The system cannot have the fault. */
export const inapplicable = 'not applicable';
export const notPermitted = 'not permitted';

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
  accepted: { text: 'violated *', tone: 'warn' },
  inconclusive: { text: 'inconclusive', tone: 'warn' },
  held: { text: 'held', tone: 'good' },
  'not-tested': { text: 'not tested', tone: 'warn' },
};
const emptyCell: TonedText = { text: '-', tone: 'faint' };

function cellSpan({ result, isPartial, obstacle }: InvariantResult): TonedText {
  if (obstacle !== undefined)
    return { text: obstacle, tone: obstacle === inapplicable ? 'faint' : 'warn' };
  return result === 'held' && isPartial ? { text: 'held so far', tone: 'warn' } : markSpans[result];
}

/** Outside the table, no legend explains the asterisk. */
function resultSpan(one: InvariantResult): TonedText {
  return one.result === 'accepted' ? { text: 'violated (accepted)', tone: 'warn' } : cellSpan(one);
}

/** The situations come first. */
function faultsOf(results: readonly InvariantResult[]): readonly string[] {
  const faults = results.map(({ fault }) => fault);
  return [...new Set([...coreFaults.filter((fault) => faults.includes(fault)), ...faults])];
}

interface ResultRow {
  readonly invariant: string;
  readonly meaning: string;
  readonly cells: readonly TonedText[];
}

/** Only the invariants that one of these faults concerns. */
function resultRows(
  results: readonly InvariantResult[],
  faults: readonly string[],
): readonly ResultRow[] {
  const shown = results.filter(({ fault }) => faults.includes(fault));
  return [...groupBy(shown, ({ invariant }) => invariant)].map(([invariant, own]) => ({
    invariant,
    meaning: own[0]?.meaning ?? '',
    cells: faults.map((fault) => {
      const found = own.find((one) => one.fault === fault);
      return found === undefined ? emptyCell : cellSpan(found);
    }),
  }));
}

function tableLegend(
  results: readonly InvariantResult[],
  rows: readonly ResultRow[],
): string | undefined {
  const pausesMs = results.flatMap(({ pausedMs }) => pausedMs ?? []);
  const has = (span: TonedText): boolean => rows.some(({ cells }) => cells.includes(span));
  const sentences = [
    ...(pausesMs.length > 0 ? [pauseText(Math.max(...pausesMs))] : []),
    ...(has(markSpans.accepted) ? ['"*" is expected or tolerated.'] : []),
    ...(has(emptyCell) ? ['"-" cannot apply.'] : []),
  ];
  return sentences.length === 0 ? undefined : sentences.join(' ');
}

function pauseText(longestMs: number): string {
  return longestMs === 0
    ? 'The lock has no lease, so pauses took no time. app.maxPause sets their length.'
    : `Pauses lasted up to ${formatDuration(longestMs)}.`;
}

/** The table of one subject for a page, and the legend of its signs. */
export function invariantTable(results: readonly InvariantResult[]): Content {
  const faults = faultsOf(results);
  const rows = resultRows(results, faults);
  const hasMeanings = rows.some(({ meaning }) => meaning !== '');
  const legend = tableLegend(results, rows);
  return [
    table(
      ['invariant', ...(hasMeanings ? ['meaning'] : []), ...faults.map(faultTitle)],
      rows.map(({ invariant, meaning, cells }) => [
        invariant,
        ...(hasMeanings ? [meaning] : []),
        ...cells,
      ]),
    ),
    paragraph(legend && { text: legend, tone: 'faint' }),
  ];
}

/** The same for a terminal. If it is too wide, the faults after the situations get further blocks. */
export function invariantLines(
  results: readonly InvariantResult[],
  paint: Paint,
  columns: number,
): readonly string[] {
  const blocks = columnBlocks(results, columns).map((faults) => ({
    faults,
    rows: resultRows(results, faults),
  }));
  const legend = tableLegend(
    results,
    blocks.flatMap(({ rows }) => rows),
  );
  return [
    ...blocks.flatMap(({ faults, rows }) => ['', ...blockLines(faults, rows, paint, columns)]),
    ...(legend === undefined ? [] : hang(legend, 2, columns)).map((line) => paint.faint(line)),
  ].slice(1);
}

const gap = '  ';

function widest(texts: readonly string[]): number {
  return Math.max(...texts.map((text) => displayWidth(oneLine(text))));
}

/** The columns beside the first. Each line begins with the gap. */
function cellLines(
  faults: readonly string[],
  rows: readonly ResultRow[],
  paint: Paint,
): readonly string[] {
  const cells = rows.map((row) => row.cells);
  return tableLines(table(faults.map(faultTitle), cells), paint);
}

function headWidth(rows: readonly ResultRow[]): number {
  const heads = rows.map(({ invariant, meaning }) => (invariant + gap + meaning).trimEnd());
  return widest(['invariant', ...heads]);
}

function columnBlocks(
  results: readonly InvariantResult[],
  columns: number,
): readonly (readonly string[])[] {
  const fits = (faults: readonly string[]): boolean => {
    const rows = resultRows(results, faults);
    return headWidth(rows) + widest(cellLines(faults, rows, plainPaint)) <= columns;
  };
  const all = faultsOf(results);
  const others: string[][] = [];
  for (const fault of all.filter((one) => !isCoreFault(one))) {
    const last = others.at(-1);
    if (last !== undefined && fits([...last, fault])) last.push(fault);
    else others.push([fault]);
  }
  const blocks = fits(all) ? [all] : [all.filter(isCoreFault), ...others];
  return blocks.filter((faults) => faults.length > 0);
}

/** A name and its meaning share the first column, so a short name leaves room for more words. */
function blockLines(
  faults: readonly string[],
  rows: readonly ResultRow[],
  paint: Paint,
  columns: number,
): readonly string[] {
  const width = Math.max(
    widest(['invariant', ...rows.map(({ invariant }) => invariant)]),
    Math.min(headWidth(rows), columns - widest(cellLines(faults, rows, plainPaint))),
  );
  const heads = [{ invariant: 'invariant', meaning: '' }, ...rows].map(({ invariant, meaning }) => {
    const name = oneLine(invariant);
    const left = width - displayWidth(name);
    const fits = meaning !== '' && gap.length + meaning.length <= left;
    return fits ? name + paint.faint(meaning.padStart(left)) : padCells(name, width);
  });
  return cellLines(faults, rows, paint).map((line, at) => `${heads[at]}${line}`);
}

/** What happens in each column, and how often an invariant held there: `crash: the holder is killed (12 trials)`. */
export function faultsLegend(
  results: readonly InvariantResult[],
  describe: (fault: string) => string = describeFault,
): readonly string[] {
  const textOf = (fault: string): string => {
    const [most] = results
      .filter((one) => one.fault === fault && one.isDeclared && one.count > 0)
      .sort((a, b) => b.count - a.count);
    return `${describe(fault)} ${most ? `(${amount(most.count, most.unit)})` : ''}`.trim();
  };
  return [...groupBy(faultsOf(results), textOf)].flatMap(([text, same]) =>
    text === '' ? [] : `${same.map(faultTitle).join(', ')}: ${text}`,
  );
}

/** One sentence for each invariant, such as `paid-once: held under overlap, pause; not tested under crash`. The worst come first. */
export function invariantSentences(results: readonly InvariantResult[]): readonly TonedText[] {
  const rank = ({ result }: InvariantResult): number => marks.indexOf(result);
  const sorted = results.toSorted((a, b) => rank(a) - rank(b));
  return [...groupBy(sorted, ({ invariant }) => invariant)].map(([invariant, own]) => {
    const spans = own.map((one) => ({ ...resultSpan(one), fault: one.fault }));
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
 * Violations come first. A case passes only if its invariant held. Other cases of the report say why evidence is missing.
 * @param hasFailed whether the report as a whole is a failure
 */
export function invariantCases(
  results: readonly InvariantResult[],
  hasFailed: boolean,
): readonly TestCase[] {
  const rank = ({ result }: InvariantResult): number => Number(result !== 'violated');
  return results
    .toSorted((a, b) => rank(a) - rank(b))
    .map((one): TestCase => {
      const name = `invariant ${one.invariant} under ${one.fault}`;
      if (one.result === 'held') return { name, className: one.subject };
      const kind = hasFailed && one.result === 'violated' ? 'failure' : 'skipped';
      return { name, className: one.subject, result: { kind, message: resultSpan(one).text } };
    });
}
