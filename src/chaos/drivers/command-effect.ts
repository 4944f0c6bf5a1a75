/** Judges a user's command by its effect, because an exit code proves nothing. */
import { FaultNotApplied } from '../../base/domain/errors.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import { effectAfterFailureMs, probeIntervalMs, type CommandFailure } from './server-source.ts';

/**
 * Polls while the command runs, because a supervisor can restart a server before the command exits.
 * A command that fails but has its effect counts: killing a host also ends the SSH session.
 */
export async function watchEffect(
  what: string,
  command: Promise<CommandFailure>,
  hasEffect: () => Promise<boolean>,
  withinMs: number,
  intervalMs = probeIntervalMs,
): Promise<boolean> {
  const seen = { exit: false, effect: false };
  const [failure] = await Promise.all([
    command.finally(() => (seen.exit = true)),
    untilTrue(
      async () => seen.exit || (seen.effect = await hasEffect()),
      Infinity,
      undefined,
      intervalMs,
    ),
  ]);
  const leftMs = failure === undefined ? withinMs : Math.min(withinMs, effectAfterFailureMs);
  if (seen.effect || (await untilTrue(hasEffect, leftMs, undefined, intervalMs))) return true;
  if (failure !== undefined) throw commandFailed(what, failure);
  return false;
}

export function commandFailed(what: string, failure: string): FaultNotApplied {
  return new FaultNotApplied(`the ${what} failed: ${failure}`, {
    code: 'server-command',
    hint: 'run the command manually to find the cause; the fault is now being undone',
  });
}
