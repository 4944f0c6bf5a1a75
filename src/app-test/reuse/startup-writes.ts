/** Whether a process that starts during a fault can change what the other instance is working on. */
import type { Exchange } from '../traffic/trace.ts';
import type { ColdBehavior } from './kept-state.ts';

/** A migration writes only in the first process. The start of the second one shows what every later start does. */
export function mayInterfereAtStartup({ profile, coldSeconds }: ColdBehavior): boolean {
  // A worker may look for stale locks when it starts, and write only if it finds one.
  if (profile.cycle?.kind === 'tick' && profile.b === undefined && profile.cycle.startsIdle)
    return false;
  if (profile.cycle !== undefined) return true;
  if (!profile.writesAtStartup && profile.b?.writesAtStartup !== true) return false;
  const seconds = coldSeconds.B;
  return (
    seconds.length === 0 || seconds.some(({ exchanges }) => startupOf(exchanges).some(mayWrite))
  );
}

function startupOf(exchanges: readonly Exchange[]): readonly Exchange[] {
  const first = exchanges.findIndex(({ ordinal }) => ordinal > 0);
  return first === -1 ? exchanges : exchanges.slice(0, first);
}

function mayWrite({ request: { effect, setup, sql, access } }: Exchange): boolean {
  if (effect !== 'write' || setup === true || sql?.sessionLock !== undefined) return false;
  return sql === undefined || access?.opaque !== false || access.writes.length > 0;
}
