/** Finds out which held locks an account may release, without changing them. */
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { Preflight } from '../../../locks/model/release.ts';
import type { Ability, Capabilities } from '../../../locks/model/server-info.ts';
import type { Text } from '../../../base/domain/text.ts';
import { plannedRelease } from '../../../on-call/release/plan.ts';
import { toAbility } from '../../../locks/ability.ts';
import type { Backend } from '../../../locks/backend.ts';

export type ReleaseCheck = Preflight & { readonly lock: Text };

export interface ReleaseRights {
  readonly may: Capabilities;
  readonly checks: readonly ReleaseCheck[];
}

const maxChecks = 20;

/** @param may the result of a probe, which knows nothing about the permissions on single records */
export async function checkReleaseRights(
  backend: Backend,
  may: Capabilities,
  locks: readonly LockSnapshot[],
  signal: AbortSignal,
): Promise<ReleaseRights> {
  const held = may.release.can ? locks.filter(({ identity }) => identity !== undefined) : [];
  const checks: ReleaseCheck[] = [];
  for (const lock of held.slice(0, maxChecks)) {
    const { options, preview } = plannedRelease(backend, lock, {});
    if (preview.possible.can)
      checks.push({ lock: lock.ref.name, ...(await backend.preflight(lock, options, signal)) });
  }
  const [first] = checks;
  if (first?.result !== 'denied' || checks.some(({ result }) => result !== 'denied'))
    return { may, checks };
  // Holding a lock and ending its session are options of a release.
  const deny = (ability: Ability): Ability => (ability.can ? toAbility(first) : ability);
  const { release, hold, endSession } = may;
  return {
    may: { ...may, release: deny(release), hold: deny(hold), endSession: deny(endSession) },
    checks,
  };
}
