/** Lets a server execute a write whose commit a breakpoint is about to hold. */
import type { ExecuteUncommitted } from '../../chaos/proxy/wire.ts';
import type { Breakpoint } from '../record/action.ts';
import { isRequestOf, type Exchange, type Trace } from '../traffic/trace.ts';

export function holdsCommit(breakpoint: Breakpoint | undefined, exchange: Exchange): boolean {
  return breakpoint?.point.isCommit === true && isRequestOf(breakpoint.point, exchange);
}

/**
 * The write is in flight meanwhile, because it may wait for a lock. Afterwards it counts as not yet sent,
 * because no other client sees it before its commit.
 * @param onSent called once it is in flight
 */
export async function executeEarly(
  exchange: Exchange,
  { inFlight }: Trace,
  execute: ExecuteUncommitted,
  onSent: () => void,
): Promise<void> {
  const fromMs = performance.now();
  exchange.sentMs = fromMs;
  inFlight.add(exchange);
  onSent();
  if (await execute()) exchange.executed = { fromMs, toMs: performance.now() };
  inFlight.delete(exchange);
  exchange.sentMs = undefined;
}
