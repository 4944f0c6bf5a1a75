/** The events that a valve emits. */
import type { Exchange } from '../traffic/trace.ts';

/**
 * The stages of a request, in order. A listener may `delay` it at each.
 * - `arrived`: it is in the trace. A listener may also `park` it.
 * - `admitted`: no suspension holds it any more. A breakpoint or a partition still may.
 * - `sending`: it is about to reach the server. A breakpoint may still hold its commit.
 * - `replied`: the program is about to get the reply.
 */
export type Stage = 'arrived' | 'admitted' | 'sending' | 'replied';

export interface ValveEvents extends Record<Stage, [exchange: Exchange]> {
  /** Anything about the instance has changed: its requests, connections, triggers or process. */
  changed: [];
  /** The run cannot go on. */
  failed: [error: unknown];
}
