/** A correct holder may store its token or attempt number a second time, as in `report of attempt 2`. */
import { isNumberCell, wordsOf } from '../record/cells.ts';
import type { EncodedCell, RunResult, TableChange } from '../record/result.ts';
import { isKey } from './differences.ts';
import type { SerialCheck } from './serial.ts';
import { notIgnored } from './tables.ts';
import { writtenBy } from './writes.ts';

interface Field {
  readonly table: TableChange;
  readonly column: string;
  readonly cell: EncodedCell;
}

/**
 * The columns that have the number of an ignored column, both in the trial and in a serial run with another
 * number. One that both instances wrote is no copy: it may have counted their work twice.
 */
export function tokenCopies({ rule, trial, reference }: SerialCheck): readonly string[] {
  const isCompared = notIgnored(rule.ignore);
  const isToken = ({ table, column, cell }: Field): boolean =>
    isNumberCell(cell) && !isCompared(table, column) && (isCompared(table) || isKey(table));
  const copiesIn = (run: readonly Field[], other: readonly Field[]): readonly Field[] => {
    const usual = new Set(other.filter(isToken).flatMap(numbersOf));
    const own = new Set(run.filter(isToken).flatMap(numbersOf));
    return run.filter((one) => numbersOf(one).some((n) => own.has(n) && !usual.has(n)));
  };
  const writers = Object.values(trial.result.operations).map(({ writes }) => writtenBy(writes));
  const actual = fieldsOf(trial.result);
  const copies = reference.baseline.runs.map(fieldsOf).flatMap((serial) => {
    const names = new Set(copiesIn(serial, actual).map(nameOf));
    return copiesIn(actual, serial).filter((one) => names.has(nameOf(one)));
  });
  return copies
    .filter(({ table, column }) => isCompared(table, column))
    .filter(({ table, column }) => writers.filter((wrote) => wrote(table, column)).length === 1)
    .map(nameOf);
}

function fieldsOf({ changes = [] }: RunResult): readonly Field[] {
  return changes.flatMap((table) =>
    table.added
      .flatMap((row) => Object.entries(row))
      .map(([column, cell]) => ({ table, column, cell })),
  );
}

function numbersOf({ cell }: Field): readonly string[] {
  return wordsOf(cell).flatMap(([, ...parts]) => parts);
}

function nameOf({ table, column }: Field): string {
  return `${table.name}.${column}`;
}
