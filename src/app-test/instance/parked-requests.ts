/** A loop is stopped by never forwarding its next request. That also stops all else on its connection. */
import type { WireRequest } from '../../chaos/proxy/wire.ts';
import { drainMs } from '../testbed/timing.ts';
import { type Exchange, type Trace, signaturesOf } from '../traffic/trace.ts';

interface Queue {
  readonly parked: Exchange;
  /** The signatures of the requests that were under way beside it. */
  readonly underWay: readonly string[];
  /** The texts of the other requests that have arrived behind it. */
  readonly texts: Set<string>;
}

export class ParkedRequests {
  readonly #trace: Trace;
  readonly #queues = new Map<WireRequest, Queue>();

  constructor(trace: Trace) {
    this.#trace = trace;
  }

  add(parked: Exchange): void {
    const underWay = signaturesOf(this.#trace.exchanges, isUnderWay);
    this.#queues.set(parked.request, { parked, underWay, texts: new Set() });
  }

  /** @returns undefined unless the request is parked */
  queueBehind(request: WireRequest): ((later: WireRequest) => void) | undefined {
    const { texts } = this.#queues.get(request) ?? {};
    if (texts === undefined) return undefined;
    return ({ text, effect, setup }) => {
      if (effect !== 'control' && setup !== true && text !== request.text) texts.add(text);
    };
  }

  /**
   * Whether more than a timer is stuck: a step that the process has yet to do, or anything amid other work.
   * @param steps the requests of its work in a run without a fault
   * @param polls the signatures of what it also sends without work
   */
  holdsUp(steps: readonly Exchange[], polls: readonly string[] = []): boolean {
    const missing = steps.filter(({ signature }) => !this.#trace.hasSent(signature));
    return [...this.#queues.values()].some(
      ({ parked, underWay, texts }) =>
        (underWay.some((signature) => !polls.includes(signature)) && texts.size > 0) ||
        missing.some(
          ({ channel, request }) => channel === parked.channel && texts.has(request.text),
        ),
    );
  }
}

/** Work outside the lock that is delayed, in flight, or only just answered. */
function isUnderWay({ ordinal, occurrence, lockEffect, request, repliedMs }: Exchange): boolean {
  const isOtherWork = ordinal > 0 && occurrence === 0 && !lockEffect && request.blocking !== true;
  return isOtherWork && performance.now() - (repliedMs ?? Infinity) < drainMs;
}
