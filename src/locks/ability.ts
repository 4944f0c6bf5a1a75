import type { Ability } from './model/server-info.ts';

/** Why something is impossible, and what to do about it. */
export interface Obstacle {
  readonly reason: string;
  readonly remedy?: string;
}

export const unrecognizedFormat: Obstacle = {
  reason: 'the lock format is not recognized',
  remedy: 'if this is a lock, specify its format with --convention; `fencepost show` suggests one',
};

/** Whether something is possible, given what prevents it, if anything. */
export function toAbility(obstacle: Obstacle | undefined): Ability {
  if (obstacle === undefined) return { can: true };
  const { reason, remedy } = obstacle;
  return remedy === undefined ? { can: false, reason } : { can: false, reason, remedy };
}
