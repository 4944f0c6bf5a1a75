/** Renders history verdicts as a table with minimal witnesses, as JSON and as test cases. */
import type { JudgedHistory, JudgedResult } from '../../chaos/model/check-report.ts';
import type { Verdict } from '../../chaos/model/verdict.ts';
import { schemaVersion, toJsonText } from '../../base/platform/terminal/json.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { verdictWords as runWords } from './words.ts';
import { ColumnLayout, type Column } from '../../base/platform/terminal/table.ts';
import type { CaseResult, TestResults, Tone } from '../../base/reports/model.ts';
import { oneLine } from '../../base/reports/writers/terminal.ts';

/** A history is only read, so nothing in it was left untested. */
const verdictWords = { ...runWords, 'not-exercised': 'not exercised' };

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
    ...(histories.length > 1 ? [paint.heading(oneLine(history.file))] : []),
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
      paint: (text, { verdict }) => paint[verdictTones[verdict]](text),
    },
    { title: 'NOTE', cell: ({ note }) => note },
  ];
  return new ColumnLayout(columns, rows, fitTo).draw(rows);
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
      rows.push({ invariant, lock: oneLine(lock ?? ''), verdict, notChecked, note: oneLine(note) });
    }
  }
  for (const [invariant, amount] of idle) {
    const lock = `${amount} lock${amount === 1 ? '' : 's'}`;
    rows.push({ invariant, lock, verdict: 'not-exercised', note: '' });
  }
  return rows;
}

const verdictTones: Readonly<Record<Verdict, Tone>> = {
  held: 'good',
  violated: 'bad',
  inconclusive: 'warn',
  'not-exercised': 'faint',
};

function nameOf({ invariant, lock }: JudgedResult): string {
  return lock === undefined ? invariant : `${invariant} of ${lock}`;
}

function witnesses({ results }: JudgedHistory, paint: Paint): readonly string[] {
  return results
    .filter(({ verdict }) => verdict === 'violated')
    .flatMap((result) => [
      '',
      paint.heading(oneLine(nameOf(result))),
      ...result.witnessLines.map((line) => `  ${oneLine(line)}`),
    ]);
}

export function checkJson(histories: readonly JudgedHistory[]): string {
  return toJsonText({ schemaVersion, histories });
}

/**
 * One suite per history, one case per result. An unexercised invariant is skipped unless it was
 * requested.
 */
export function checkTestResults(histories: readonly JudgedHistory[]): TestResults {
  const suites = histories.map(({ file, results }) => ({
    name: file,
    cases: results.map((result) => ({ name: nameOf(result), result: caseResult(result) })),
  }));
  return { name: 'fencepost check', suites };
}

function caseResult({ verdict, named, note, witnessLines }: JudgedResult): CaseResult | undefined {
  if (verdict === 'held') return undefined;
  if (verdict === 'not-exercised' && !named) return { kind: 'skipped', message: note };
  const kind = verdict === 'violated' ? 'failure' : 'error';
  return { kind, message: verdictWords[verdict], details: [note, ...witnessLines] };
}
