/** Finds differences between serial runs that a race may have caused, and that must not be taken for random values. */
import type { AppProblem } from '../../chaos/model/app-report.ts';
import { stringToText } from '../../base/domain/text.ts';
import { without } from '../../base/domain/multiset.ts';
import { isLongToken, isBinaryCell, wordsOf } from '../record/cells.ts';
import {
  type EncodedCell,
  type RecordedWrite,
  type SerialRun,
  type TableChange,
  rulesUnder,
  withoutGuesses,
  writesIn,
} from '../record/result.ts';
import type { Reference } from './reference.ts';
import { addToRule } from './serial-advice.ts';
import { columnsOf, idOf, notIgnored, tablesOf } from './tables.ts';
import { ignoreLine } from '../../chaos/model/app-faults.ts';
import { remainders } from './variation.ts';
import { writtenBy } from './writes.ts';
import { listOf } from '../../base/domain/amount.ts';

type Runs = Reference['repeats'][number];

export function maskedWorkProblem(
  reference: Reference,
  faults: readonly string[],
): AppProblem | undefined {
  for (const rule of rulesUnder(reference.baseline.serial, faults)) {
    const covers = notIgnored(withoutGuesses(rule).ignore);
    const found = reference.repeats.flatMap((runs) =>
      runs
        .flatMap(({ changes = [] }) => changes)
        .filter((table) => !reference.isSurelyLock(table))
        .flatMap((table) =>
          maskedWork(reference, runs, table)
            .filter((column) => covers(table, column))
            .map((column) => stringToText([table.name, column ?? []].flat().join('.'))),
        ),
    );
    if (found.length === 0) continue;
    return {
      code: 'invariant-unchecked',
      message: `cannot check invariant ${rule.name}: even without concurrency, the program leaves different results in ${listOf(found)}`,
      hint: `That may be a counter of ticks, a timer that races with the work, or a binary value with a time. If it may differ, ${addToRule(rule, ignoreLine(found))}`,
    };
  }
  return undefined;
}

/** @returns the columns that differ. An undefined entry stands for the number of rows. */
function maskedWork(
  { variation, baseline }: Reference,
  runs: Runs,
  table: TableChange,
): readonly (string | undefined)[] {
  const [one, other] = runs.map((run) => tablesOf(run).tables.get(idOf(table)));
  const sides = remainders(one, other);
  const isSameWork = (column: string): boolean =>
    writeCount(runs[0], table, column) === writeCount(runs[1], table, column);
  if (sides[0].length !== sides[1].length) return [undefined];
  const isRewritten = writtenBy(
    baseline.runs.flatMap(workWrites).filter(({ followsRead }) => followsRead),
  );
  const columns = columnsOf(sides.flat()).filter((column) => table.keys?.[column] === undefined);
  return columns.filter((column) => {
    const [left = [], right = []] = sides.map((rows) => rows.map((row) => row[column] ?? null));
    const numbers = [...without(left, right), ...without(right, left)].filter(isAmount);

    // A time inside a binary value would hide a lost update of a number beside it.
    if (isRewritten(table, column) && without(left, right).some(isBinaryCell)) return true;
    if (variation.isMasked(table, column)) return true;
    if (!isSameWork(column)) return numbers.length > 0;
    const mayBeId = runs[0].advanced === true && numbers.flatMap(wordsOf).flat().some(isLongToken);
    const isUpdated = table.removed.some((row) => isAmount(row[column]));
    return numbers.length > 0 && isUpdated && !mayBeId;
  });
}

/** Whether a cell is a number, with or without a sign. */
function isAmount(cell: EncodedCell | undefined): cell is string {
  return /^\S+ w[^\s:]*:[nN][^\s:]+$/.test(cell ?? '');
}

/** The writes that changed data, other than those of the background traffic. */
export function workWrites(run: SerialRun): readonly RecordedWrite[] {
  return writesIn(run)
    .filter(({ role }) => role === 'data' || role === 'before-lock')
    .filter(({ effect, recurs }) => effect === 'wrote' && recurs !== true);
}

function writeCount(run: SerialRun, table: TableChange, column: string): number {
  return workWrites(run)
    .filter((write) => writtenBy([write])(table, column))
    .reduce((sum, { count }) => sum + count, 0);
}
