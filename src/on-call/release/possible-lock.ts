/** A record that may be a lock or application data. On a terminal, the operator can say which it is. */
import type { LockDetail } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Backend } from '../../locks/backend.ts';
import { hasLockWord, namesActivity, namesData } from '../../locks/conventions/lock-names.ts';
import { inspectAgain } from './presence.ts';

/** False for a name such as `session:7`, which only `--convention` declares to be a lock. */
export function mayNameLock(name: Text): boolean {
  return !namesData(name) || hasLockWord(name, true) || namesActivity(name);
}

/**
 * Reads a marker as a match with low confidence, so that the guards about its holder apply to it.
 * Any other record is returned as it is.
 */
export async function readMarkerAsLock(
  backend: Backend,
  record: LockDetail,
  signal: AbortSignal,
): Promise<LockDetail | undefined> {
  const { ref, markerConvention: convention } = record;
  if (convention === undefined || !mayNameLock(ref.name)) return record;
  const lock = await inspectAgain(backend, { ...record, ref: { ...ref, convention } }, signal);
  // The operator has not named the convention, so `format-recognised` must still object.
  return (
    lock && { ...lock, recognition: { ...lock.recognition, confidence: 'low', forced: false } }
  );
}
