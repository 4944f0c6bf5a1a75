/** `--holder` on backends where each holder has its own key or node. */
import type { Holder } from './model/holder.ts';
import { valueOf } from '../base/domain/known.ts';
import type { LockSnapshot } from './model/lock.ts';
import type { Text } from '../base/domain/text.ts';

/**
 * The lock with the grant of `owner`. It has no grant unless exactly one holder has that owner value.
 * @param focusOn the same lock with the grant of one holder; undefined if that holder cannot be selected
 */
export function withNamedHolder(
  lock: LockSnapshot,
  owner: Text | undefined,
  focusOn: (holder: Holder) => LockSnapshot | undefined = () => lock,
): LockSnapshot {
  if (owner === undefined) return lock;
  const holders = (valueOf(lock.holders) ?? []).filter((one) => one.owner === owner);
  const [only, other] = holders.flatMap((holder) => focusOn(holder) ?? []);
  if (only === undefined || other !== undefined) return { ...lock, identity: undefined };
  const { identity, lease, fence } = only;
  return { ...lock, ref: { ...lock.ref, holder: owner }, identity, lease, fence };
}
