/** What the release previews of all backends have in common. */
import { known, unknown, type Known } from '../base/domain/known.ts';
import type { Waiter, Waiters } from './model/holder.ts';
import type { ReleasePreview } from './model/release.ts';
import { toAbility, type Obstacle } from './ability.ts';
import { maskSecrets } from './owner-secrets.ts';

type Effects = Pick<ReleasePreview, 'next' | 'atomicity'> &
  Partial<Omit<ReleasePreview, 'possible'>>;

/** The release has only the given effects, and is possible unless there is an obstacle. */
export function releasePreview(obstacle: Obstacle | undefined, effects: Effects): ReleasePreview {
  const none = { wakes: [], raisesFence: undefined, warnings: [] };
  const deletes = (effects.deletes ?? []).map((one) => ({
    ...one,
    condition: maskSecrets(one.condition),
  }));
  return { ...none, alsoFalls: known([]), ...effects, deletes, possible: toAbility(obstacle) };
}

/** The next holder of a lock that is granted in queue order. */
export function firstWaiter(waiters: Waiters): Known<Waiter | 'nobody'> {
  if (waiters.kind === 'exact') return known(waiters.list[0] ?? 'nobody');
  return waiters.kind === 'unknown'
    ? waiters
    : unknown(`${waiters.count} waiting; the next holder is unknown`);
}
