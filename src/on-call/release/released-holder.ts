import { valueOf } from '../../base/domain/known.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import type { ReleasePreview } from '../../locks/model/release.ts';
import type { Text } from '../../base/domain/text.ts';

/**
 * Returns the owner that a release selects: by `--holder`, or because it deletes only that holder's
 * own record. Undefined if the release applies to the whole lock.
 */
export function releasedHolder(
  { ref, holders }: LockSnapshot,
  { deletes }: ReleasePreview,
): Text | undefined {
  if (ref.holder !== undefined) return ref.holder;
  const all = valueOf(holders) ?? [];
  const [deleted] = deletes;
  if (all.length < 2 || deleted === undefined || deletes.length > 1) return undefined;
  return all.find(({ record }) => record !== undefined && deleted.record.endsWith(`/${record}`))
    ?.owner;
}
