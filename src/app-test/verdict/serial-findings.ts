/** Builds the messages for the result of a `serial` invariant. */
import { groupBy } from '../../base/domain/group-by.ts';
import {
  differsIn,
  isHttpWrite,
  isKey,
  shownRow,
  valueDifferences,
  type Reveal,
} from './differences.ts';
import { amount, listOf } from '../../base/domain/amount.ts';
import { type AppProblem, type InstanceName, otherInstance } from '../../chaos/model/app-report.ts';
import { ignoreLine } from '../../chaos/model/app-faults.ts';
import { stringToText } from '../../base/domain/text.ts';
import { mailText } from '../../chaos/model/mail-text.ts';
import type { RecordedViolation } from '../record/trial.ts';
import type { SerialRule } from '../record/result.ts';
import { wholeRows } from '../record/rows.ts';
import type { DifferentRow } from './comparison.ts';
import { keyNames } from './expired-keys.ts';
import { addToRule, switchOffHint } from './serial-advice.ts';
import { closestOf, judgeSerial, type OrderComparison, SerialCheck } from './serial.ts';
import { afterName, callerColumn, columnsOf, isResponse, responseName } from './tables.ts';
import { writtenBy } from './writes.ts';

const maxRows = 10;
const maxNames = 12;

export function serialViolation(
  check: SerialCheck,
  closestOrder: OrderComparison,
  reveal: Reveal,
): RecordedViolation {
  const isEnough = (names: readonly string[]): boolean => holdsWithout(names, check);
  const fields = responseFields(closestOrder);
  const isFields =
    !(fields.includes(responseName) && closestOrder.codes.length > 0) && isEnough(fields);
  const left = isFields ? undefined : leftBehind(check, closestOrder);
  const closest = left?.comparison ?? closestOrder;
  const intro =
    left === undefined
      ? 'compared with the closest serial run,'
      : `${left.name} stopped early. Compared with a run without ${left.name}, it left`;
  const { rows, codes, byReference } = closest;
  const differences = changedFirst(rows)
    .slice(0, maxRows)
    .map((row) => shownRow(row, closest, reveal));
  const changes = [
    ...codes.map(({ name, serial, actual }) => `${name} had ${actual} instead of ${serial}`),
    ...(byReference === true
      ? [`different references between the rows in ${listOf(rows.map(({ table }) => table.name))}`]
      : changesIn(rows)),
  ];
  const more = rows.length > maxRows ? ` (${maxRows} of ${amount(rows.length, 'row')} shown)` : '';
  return {
    invariant: check.rule.name,
    kind: 'serial',
    detail: `${intro} ${stringToText(listOf(changes))}${more}`,
    differences,
    values: valueDifferences(closest, check.trial.result, reveal),
    ignore: isFields ? fields : ignoreOptions(check.rule, closestOrder, left).find(isEnough),
  };
}

/** A declared rule gets no advice to ignore what may be a lost update. */
function ignoreOptions(
  { isAdded }: SerialRule,
  comparison: OrderComparison,
  left: Leftover | undefined,
): readonly (readonly string[])[] {
  return [...(left?.options ?? []), ...(isAdded === true ? differingNames(comparison) : [])];
}

/** The lists that `ignore` could take: the columns that differ, or else their tables. */
function differingNames(comparison: OrderComparison): readonly (readonly string[])[] {
  const ofData = comparison.rows.filter(({ table }) => !isResponse(table));
  const tables = [...groupBy(ofData, ({ table }) => table)];
  const columns = tables.flatMap(([table, rows]) => {
    const all = columnsOf(rows.map(({ row }) => row));
    const differing = all.filter((column) => differsIn(rows, ({ row }) => row[column]));
    const areNamed = differing.length > 0 && differing.every((column) => /^\w+$/.test(column));
    const isPart = areNamed && differing.length < all.length;
    return isPart ? differing.map((column) => `${table.name}.${column}`) : table.name;
  });
  const responses = comparison.codes.length > 0 ? [responseName] : responseFields(comparison);
  return [columns, tables.map(([table]) => table.name)].flatMap((names) => [
    names.map(stringToText),
    [...names.map(stringToText), ...responses],
  ]);
}

/** Sorts changed rows, such as a stock count, before the rows that only one run has. */
function changedFirst(rows: readonly DifferentRow[]): readonly DifferentRow[] {
  const tablesOf = (run: DifferentRow['run']): ReadonlySet<unknown> =>
    new Set(rows.flatMap((one) => (one.run === run ? one.table : [])));
  const [serial, concurrent] = [tablesOf('serial'), tablesOf('concurrent')];
  const rank = ({ table }: DifferentRow): number =>
    Number(!serial.has(table) || !concurrent.has(table));
  return rows.length > maxRows ? rows.toSorted((a, b) => rank(a) - rank(b)) : rows;
}

/** The fields of the responses that differ, as `ignore` names them. */
export function responseFields({ rows }: OrderComparison): readonly string[] {
  return [responseName, afterName].flatMap((name) => fieldsOf(name, rows));
}

function fieldsOf(name: string, rows: readonly DifferentRow[]): readonly string[] {
  const own = rows.filter(({ table }) => isResponse(table) && table.name === name);
  const differs = (column: string): boolean =>
    differsIn(own, ({ row }) => [row[callerColumn], row[column]]);
  const columns = columnsOf(own.map(({ row }) => row)).filter(
    (one) => one !== callerColumn && differs(one),
  );
  const constant = columns.filter((column) => !own.some(({ generated }) => generated.has(column)));
  const names = (constant.length > 0 ? constant : columns).map((one) =>
    one.replace(/\.\d+(?=\.|$).*/, ''),
  );
  return [...new Set(names)].map((one) => (/^(?:\d+|\(.*\))$/.test(one) ? name : `${name}.${one}`));
}

/** What an operation wrote before it stopped, if nothing else differs from a run without it. */
interface Leftover {
  readonly name: InstanceName;
  readonly comparison: OrderComparison;
  /** The lists that `ignore` could take: the tables that differ, or all tables that the operation wrote. */
  readonly options: readonly (readonly string[])[];
}

function leftBehind(check: SerialCheck, closestOrder: OrderComparison): Leftover | undefined {
  const { rule, trial, participation } = check;
  return (['A', 'B'] as const).flatMap((name) => {
    if (!participation.stoppedEarly(name)) return [];
    const writes = trial.result.operations[name]?.writes ?? [];
    const comparison = closestOf(check.compare(otherInstance(name), rule.bodies));
    const tables = [...new Set(comparison?.rows.map(({ table }) => table))];
    const isOwn = writtenBy(writes);
    if (comparison?.codes.length !== 0 || tables.length === 0) return [];
    if (!tables.every((table) => isOwn(table))) return [];
    // An operation that succeeds may also skip a write and get another body, such as another ID.
    if (!participation.hasFailed(name) && comparison.rows.length > closestOrder.rows.length)
      return [];
    const written = writes.flatMap(({ objects = [] }) => objects.map((one) => one.name));
    const options = [tables.map((table) => table.name), [...new Set(written)]];
    return { name, comparison, options };
  })[0];
}

/** Whether the trial holds if these names are ignored too, and some work is still compared. */
function holdsWithout(names: readonly string[], { rule, trial, reference }: SerialCheck): boolean {
  const ignore = [...rule.ignore, ...names];
  if (names.length === 0 || names.length > maxNames || !reference.seesWork(ignore)) return false;
  const { result } = judgeSerial(new SerialCheck({ ...rule, ignore }, trial, reference));
  return result === 'held' || result === 'only-bodies';
}

export function undecidedProblem(
  { name, isAdded }: SerialRule,
  { doubt }: OrderComparison,
): AppProblem {
  const [reason, hint] = {
    'failed-after-work': [
      'an instance made all its writes and then reported a failure',
      'If its work is missing, this is a lost update unless its caller repeats the work. If not, a retry repeats it. Make the write conditional, or check this fault with an invariant of your own.',
    ],
    'unknown-effect': [
      'the work of an instance is missing, and the server does not show whether it skipped or undid that work',
      'This is a lost update unless the instance skipped its work. Make it fail or answer differently when it does, or add an invariant of your own.',
    ],
    unnoticed: [
      'a write of a job changed no row or key, and the job went on as usual and exited 0, so its work is missing',
      'This is a lost update unless the job noticed, and a later run does the work. Make it retry or exit with another code. To accept such skips, add: ignore: [response]',
    ],
    'too-similar': [
      'too many rows differ only in their generated values',
      'Give the program less work in "prepare".',
    ],
  }[doubt ?? 'too-similar'] as [string, string];
  const message = `cannot decide invariant ${name}: ${reason}`;
  // The other hints propose an invariant of the user's own, which this file has.
  const ofAdded = `No invariant of the file noticed any damage. Check that one would. ${switchOffHint}`;
  return { code: 'invariant-unchecked', message, hint: isAdded === true ? ofAdded : hint };
}

/** @param names the likely tokens, copies, counters and logs in which alone a trial differs from a serial run */
export function unlistedProblem(
  { rule, trial }: SerialCheck,
  names: readonly string[],
  copies: readonly string[],
): AppProblem {
  const roles = names.map((name) => {
    if (rule.tokens?.includes(name)) return `${name} (perhaps a fencing token)`;
    if (keyNames(trial.lockKeys).includes(name))
      return `${name} (perhaps a part of the lock, whose acquire names it)`;
    if (copies.includes(name)) return `${name} (perhaps a copy of a token)`;
    return rule.incidental?.includes(name)
      ? `${name} (perhaps no work of a tick, such as a counter)`
      : `${name} (perhaps a log of failed attempts)`;
  });
  return {
    code: 'invariant-unchecked',
    message: `cannot decide invariant ${rule.name}: the data differs from a serial run only in ${listOf(roles)}`,
    hint: `If that is business data, this is a violation. If it may differ, ${addToRule(rule, ignoreLine(names))}`,
  };
}

/** One phrase for each table, such as `1 more row in ledger`. */
function changesIn(rows: readonly DifferentRow[]): readonly string[] {
  return [...groupBy(rows, ({ table }) => table)].map(([table, all]) => {
    if (isResponse(table))
      return `a different response${table.name === afterName ? ' to a request under "after"' : ''}`;
    const own = wholeRows(all, ({ row }) => row);
    const found = own.filter(({ run }) => run === 'concurrent').length;
    const excess = 2 * found - own.length;
    const word = excess === 0 ? 'different' : excess > 0 ? 'extra' : 'missing';
    const count = Math.abs(excess) || found;
    if (table.name === mailText) return amount(count, `${word} ${mailText}`);
    return isHttpWrite(table.name)
      ? `${amount(count, `${word} request`)} ${table.name}`
      : `${amount(count, `${word} ${isKey(table) ? 'value' : 'row'}`)} in ${table.name}`;
  });
}
