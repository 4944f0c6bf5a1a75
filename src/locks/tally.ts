/** Counts the records that a listing reads but does not list. */
import type { Text } from '../base/domain/text.ts';
import type { ListTally, LockQuery } from './backend.ts';

const maxAlike = 20;
const maxPerhaps = 3;

export interface OtherSigns {
  readonly isLockName: boolean;
  /** A convention matches the record with low confidence. */
  readonly isClaimed: boolean;
  /** See `LockQuery.isSought`. */
  readonly isSought?: boolean | undefined;
}

/** Whether a match with low confidence is listed, as a record that may be application data. */
export function listsPossible({ all, withMarkers, isSought }: LockQuery, name: Text): boolean {
  return all || (withMarkers === true && isSought?.(name) === true);
}

/** Counts a record that is not a lock, and saves its name if it resembles one. */
export function countOther(tally: ListTally, name: Text, signs: OtherSigns, keys = 1): void {
  tally.others += keys;
  if (signs.isSought === false) return;
  if (signs.isLockName) {
    tally.alike ??= [];
    if (tally.alike.length < maxAlike) tally.alike.push(name);
  }
  if (signs.isLockName || signs.isClaimed) {
    tally.perhaps ??= { count: 0, names: [] };
    tally.perhaps.count += 1;
    if (tally.perhaps.names.length < maxPerhaps) tally.perhaps.names.push(name);
  }
}
