/** Finds the data that a leader adds to for as long as it leads. A trial lasts longer than a serial run, so it has more. */
import type { DataState } from '../engine/data-state.ts';
import { fieldsOutside, writtenBy } from '../engine/incidental-writes.ts';
import type { TimingProfile } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import { effectOf } from '../traffic/transactions.ts';
import { objectOf } from '../verdict/tables.ts';

const changesByAmount = /^[HZ]?(?:INCR|DECR)|\b(\w+)\W{0,2}=\W{0,2}(?:\w+\W{1,3})?\1\W{0,2}[+-]/i;

/**
 * @param work the requests of one instance that ran alone @param state what it left
 * @returns the tables, columns and keys, as `ignore` names them
 */
export function findEndlessWrites(
  work: readonly Exchange[],
  { routine, cycle, keepsLock }: Pick<TimingProfile, 'routine' | 'cycle' | 'keepsLock'>,
  state: DataState | undefined,
): readonly string[] {
  if (routine === undefined || cycle !== undefined || !keepsLock) return [];
  const grown = [...(state?.values() ?? [])]
    .filter(({ rows, removed = [] }) => rows.length - removed.length > 1)
    .flatMap(({ name }) => [name, objectOf(name)]);
  const accumulates = (one: Exchange): boolean =>
    changesByAmount.test(one.request.statements?.join(';') ?? one.request.text) ||
    writtenBy([one]).some(({ name }) => grown.includes(name));
  const recurring = work.filter(
    (one) =>
      routine.recurring.includes(one.signature) &&
      one.lockEffect === undefined &&
      (one.request.http !== undefined || effectOf(one) === 'wrote'),
  );
  const isRepeated = ({ signature }: Exchange, at: number): boolean =>
    recurring.findIndex((one) => one.signature === signature) < at;
  const once = work.filter(({ signature }) => routine.once.includes(signature));
  const endless = recurring.filter(isRepeated).filter(accumulates);
  return fieldsOutside(writtenBy(endless), writtenBy(once));
}
