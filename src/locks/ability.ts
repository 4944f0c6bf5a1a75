import type { Ability } from '../domain/lock/server-info.ts';

/** Whether something is possible, given what prevents it, if anything. */
export function toAbility(
  obstacle: { readonly reason: string; readonly remedy?: string } | undefined,
): Ability {
  if (obstacle === undefined) return { can: true };
  const { reason, remedy } = obstacle;
  return remedy === undefined ? { can: false, reason } : { can: false, reason, remedy };
}
