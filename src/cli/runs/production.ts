/** Keeps the user's own statements and programs away from the servers of a production context. */
import { displayTarget, type Target } from '../../base/domain/target.ts';
import { parseTarget } from '../../systems/registry.ts';
import { rulingContext, type ChosenTarget } from '../chosen-targets.ts';
import type { Io } from '../io.ts';
import type { TargetOptions } from '../target-options.ts';
import { usage } from './lab-options.ts';

export async function refuseProduction(
  chosen: ChosenTarget,
  options: TargetOptions,
  io: Io,
): Promise<void> {
  for (const context of [
    chosen.context,
    await rulingContext({ ...chosen, context: undefined }, options, io),
  ]) {
    if (context?.production !== true) continue;
    throw usage(
      'chaos-not-allowed',
      `cannot test against context "${context.name}" (${displayTarget(chosen.target)}): it is marked as production`,
      'A test can corrupt data. Use --lab or a staging server.',
    );
  }
}

/** A database URL may omit the user, or have driver options that a target does not accept. */
export function dependencyTarget(url: string, isDatabase: boolean): Target {
  if (!isDatabase) return parseTarget(url);
  const { protocol, host, pathname } = new URL(url);
  return parseTarget(`${protocol}//user@${host}${pathname}`);
}
