/** Says in one sentence what went wrong, from what the callers got and what differs. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Anomaly, ValueDifference, Violation } from '../../chaos/model/violation.ts';
import { valueName } from '../../chaos/model/value-difference.ts';
import type { TrialRecord } from '../record/trial.ts';
import { codeText } from '../verdict/outcomes.ts';
import { isValueOf } from './focus.ts';

const maxValues = 40;

/** Sorts the values on which the operations raced first. */
export function contestedFirst(
  values: readonly ValueDifference[],
  anomaly: Anomaly | undefined,
): readonly ValueDifference[] {
  const isContested = (one: ValueDifference): number =>
    Number(anomaly?.objects.some((name) => isValueOf(one, name)) ?? false);
  // Two generated values are both shown as "(generated)", which tells the reader nothing.
  const rankOf = (one: ValueDifference): number =>
    isContested(one) + 2 * Number(one.serial !== one.concurrent);
  return values.toSorted((a, b) => rankOf(b) - rankOf(a)).slice(0, maxValues);
}

export function summaryOf(
  { kind, invariant, detail, values: [value] = [] }: Violation,
  record: TrialRecord,
): string {
  const outcomes = kind === 'lock' || kind === 'no-errors' ? undefined : outcomesOf(record);
  const own = kind === 'sql' ? detail.replace('the query', `the query of ${invariant}`) : detail;
  const damage = value === undefined ? own : damageOf(value);
  if (outcomes !== undefined) return `${outcomes}, and ${damage}.`;
  return `${value === undefined ? damage.replace(/^(?:the|an?|\d+) /, capitalized) : damage}.`;
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

function outcomesOf({ result }: TrialRecord): string | undefined {
  const told = (['A', 'B'] as const).flatMap((name: InstanceName) => {
    const outcome = result?.operations[name]?.outcome;
    if (outcome === undefined || outcome.kind === 'none') return [];
    return { name, isCaller: outcome.kind === 'status', text: codeText(outcome) };
  });
  const [a, b] = told;
  if (a === undefined) return undefined;
  if (a.text === b?.text)
    return `Both ${a.isCaller ? 'callers got' : 'instances ended with'} ${a.text}`;
  return told
    .map(({ name, isCaller, text }) => `${name} ${isCaller ? 'got' : 'ended with'} ${text}`)
    .join(', ');
}

function damageOf(value: ValueDifference): string {
  const { on, table, column, row, counts } = value;
  const [actual, serial] = [value.concurrent ?? 'NULL', value.serial ?? 'NULL'];
  if (counts === 'requests')
    return `${table} was sent ${times(actual)}, where a serial run sends it ${times(serial)}`;
  if (counts === 'rows')
    return `the number of ${valueName(value)} changed by ${actual}, where a serial run changes it by ${serial}`;
  if (on === '' && column === undefined) return `a serial run gives ${row ?? ''} ${serial}`;
  const name = on === '' ? valueName(value) : [table, column ?? []].flat().join('.');
  if (actual === serial) return `${name} differs from that of a serial run`;
  return `${name} is ${actual}, where a serial run ${on === '' ? 'has' : 'leaves'} ${serial}`;
}

function times(count: string): string {
  return count === '1' ? 'once' : count === '2' ? 'twice' : `${count} times`;
}
