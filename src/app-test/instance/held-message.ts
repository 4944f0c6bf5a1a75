/** What a valve holds at a breakpoint. */
import { lockChannel, type PausePoint } from '../../chaos/model/app-report.ts';
import type { Breakpoint } from '../record/action.ts';
import { isAtPoint, type Exchange, type Trace } from '../traffic/trace.ts';

/** A request or reply at a breakpoint. */
export interface HeldMessage extends Breakpoint {
  readonly exchange: Exchange;
  readonly fromMs: number;
  toMs?: number;
  /** When the client closed the connection of the request. */
  closedMs?: number;
}

/** On several servers, this is the reply that completes the majority of an acquire or a release. */
export function isReplyAt(point: PausePoint, exchange: Exchange): boolean {
  const operation = exchange.original ?? exchange;
  const { lockEffect } = point;
  if (!isAtPoint(point, operation)) return false;
  return lockEffect === undefined || lockEffect === 'renew' || operation.lockEffect === lockEffect;
}

/**
 * Whether the server answered the held request, or the client's retry on a new connection. A blocking
 * read may never get an answer, so it only has to be sent on an open connection.
 */
export function wasDelivered(hold: HeldMessage, { exchanges }: Trace): boolean {
  const { exchange: held, suspends, closedMs = Infinity } = hold;
  if (held.request.blocking === true && (held.sentMs ?? Infinity) < closedMs) return true;
  const reconnectedByMs =
    suspends === 'requests' && held.channel === lockChannel ? (held.sentMs ?? 0) : 0;
  // After a new grant, the same request is new work and not a retry.
  const retries = exchanges
    .slice(exchanges.indexOf(held))
    .filter(
      (one) =>
        one.signature === held.signature &&
        (one.occurrence === 0 || one.arrivedMs < reconnectedByMs),
    );
  return [held, ...retries].some(({ reply }) => reply !== undefined);
}
