/** Renders history verdicts as a table with minimal witnesses, as JSON and as JUnit XML. */
import type { JudgedHistory, JudgedResult } from '../domain/run/check-report.ts';
import type { Verdict } from '../domain/run/verdict.ts';
import { escapeXml, printable } from '../platform/terminal/escape.ts';
import { schemaVersion, toJsonText } from '../platform/terminal/json.ts';
import type { Paint } from '../platform/terminal/paint.ts';
import { verdictWords } from './run/words.ts';
import { ColumnLayout, type Column } from '../platform/terminal/table.ts';

/** Histories contain untrusted text, so escape it and join its lines. */
function clean(text: string): string {
  return printable(text).replaceAll('\n', ' ');
}

/** Whether the invariant was skipped because the history has only client events. */
export function isNotChecked(result: JudgedResult): boolean {
  return result.verdict === 'not-exercised' && result.needsServerEvidence === true;
}

interface Row {
  readonly notChecked?: boolean;
  readonly invariant: string;
  readonly lock: string;
  readonly verdict: Verdict;
  readonly note: string;
}

/** Returns the terminal output, one string per line. */
export function renderCheck(
  histories: readonly JudgedHistory[],
  paint: Paint,
  fitTo: number | undefined,
): readonly string[] {
  return histories.flatMap((history) => [
    ...(histories.length > 1 ? [paint.heading(clean(history.file))] : []),
    ...table(history, paint, fitTo),
    ...witnesses(history, paint),
    ...(histories.length > 1 ? [''] : []),
  ]);
}

function table(history: JudgedHistory, paint: Paint, fitTo: number | undefined): readonly string[] {
  const rows = rowsOf(history);
  const columns: readonly Column<Row>[] = [
    { title: 'INVARIANT', cell: ({ invariant }) => invariant },
    { title: 'LOCK', cell: ({ lock }) => lock, shrinkTo: 8 },
    {
      title: 'VERDICT',
      cell: ({ verdict, notChecked }) =>
        notChecked === true ? 'not checked' : verdictWords[verdict],
      paint: (padded, { verdict }) => paintVerdict(padded, verdict, paint),
    },
    { title: 'NOTE', cell: ({ note }) => note },
  ];
  const layout = new ColumnLayout(columns, rows, fitTo);
  return [layout.heading(), ...rows.map((row) => layout.line(row))];
}

/** With several locks, unexercised results are merged into one row per invariant. */
function rowsOf({ results, locks }: JudgedHistory): readonly Row[] {
  const rows: Row[] = [];
  const idle = new Map<string, number>();
  for (const result of results) {
    const { invariant, lock, verdict, note } = result;
    const notChecked = isNotChecked(result);
    if (verdict === 'not-exercised' && !notChecked && locks > 1) {
      idle.set(invariant, (idle.get(invariant) ?? 0) + 1);
    } else {
      rows.push({ invariant, lock: clean(lock ?? ''), verdict, notChecked, note: clean(note) });
    }
  }
  for (const [invariant, amount] of idle) {
    const lock = `${amount} lock${amount === 1 ? '' : 's'}`;
    rows.push({ invariant, lock, verdict: 'not-exercised', note: '' });
  }
  return rows;
}

function paintVerdict(text: string, verdict: Verdict, paint: Paint): string {
  if (verdict === 'held') return paint.good(text);
  if (verdict === 'violated') return paint.bad(text);
  return verdict === 'inconclusive' ? paint.warn(text) : paint.faint(text);
}

function witnesses({ results }: JudgedHistory, paint: Paint): readonly string[] {
  return results
    .filter(({ verdict }) => verdict === 'violated')
    .flatMap(({ invariant, lock, witnessLines }) => [
      '',
      paint.heading(clean(lock === undefined ? invariant : `${invariant} of ${lock}`)),
      ...witnessLines.map((line) => `  ${clean(line)}`),
    ]);
}

export function checkJson(histories: readonly JudgedHistory[]): string {
  return toJsonText({ schemaVersion, histories });
}

/**
 * One suite per history, one case per result. An unexercised invariant is skipped unless it was
 * requested.
 */
export function checkJunit(histories: readonly JudgedHistory[]): string {
  const all = histories.flatMap(({ results }) => results);
  const suites = histories.map(
    ({ file, results }) =>
      `  <testsuite name="${escapeXml(file)}" ${counts(results)} skipped="${countOf(results, 'skipped')}">\n${results.map((result) => caseXml(file, result)).join('')}  </testsuite>\n`,
  );
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="fencepost check" ${counts(all)}>\n${suites.join('')}</testsuites>\n`;
}

function caseXml(file: string, result: JudgedResult): string {
  const { invariant, lock, note, witnessLines } = result;
  const name = lock === undefined ? invariant : `${invariant} of ${lock}`;
  const kind = problemOf(result);
  const head = `    <testcase classname="${escapeXml(file)}" name="${escapeXml(name)}"`;
  if (kind === undefined) return `${head}/>\n`;
  if (kind === 'skipped') return `${head}><skipped message="${escapeXml(note)}"/></testcase>\n`;
  const text = escapeXml([note, ...witnessLines].join('\n'));
  return `${head}><${kind} message="${verdictWords[result.verdict]}">${text}</${kind}></testcase>\n`;
}

function problemOf({ verdict, named }: JudgedResult): 'failure' | 'error' | 'skipped' | undefined {
  if (verdict === 'held') return undefined;
  if (verdict === 'violated') return 'failure';
  return verdict === 'not-exercised' && !named ? 'skipped' : 'error';
}

/** Omits `skipped`, which the JUnit schema does not allow on <testsuites>. */
function counts(results: readonly JudgedResult[]): string {
  return `tests="${results.length}" failures="${countOf(results, 'failure')}" errors="${countOf(results, 'error')}"`;
}

function countOf(
  results: readonly JudgedResult[],
  wanted: 'failure' | 'error' | 'skipped',
): number {
  return results.filter((result) => problemOf(result) === wanted).length;
}
