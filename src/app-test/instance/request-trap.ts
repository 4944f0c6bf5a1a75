/** Delays or fails one request of the lock client, whether or not its instance is at a breakpoint. */
import { deferred } from '../../base/domain/deferred.ts';
import type { ReplyLoss, WireReply, WireRequest } from '../../chaos/proxy/wire.ts';
import type { Trap } from '../record/action.ts';
import { isAtPoint, type Exchange } from '../traffic/trace.ts';

export class RequestTrap {
  readonly plan: Trap;
  /** When the proxy was seen to inject the fault. */
  sprungMs: number | undefined;
  isDelaying = false;
  isAnswered = false;
  #isReleased = false;
  #caught: WireRequest | undefined;
  readonly #released = deferred<undefined>();

  constructor(plan: Trap) {
    this.plan = plan;
  }

  /** Call it before a request is forwarded. @returns a promise if the request must wait */
  admit(exchange: Exchange): Promise<undefined> | undefined {
    if (this.sprungMs !== undefined || !isAtPoint(this.plan.point, exchange)) return undefined;
    this.#caught = exchange.request;
    if (this.plan.effect !== 'delay' || this.#isReleased) return undefined;
    this.sprungMs = performance.now();
    this.isDelaying = true;
    return this.#released.promise;
  }

  fails(request: WireRequest): boolean {
    return this.plan.effect === 'error' && request === this.#caught;
  }

  /** Call it before a reply is delivered. A request that must be sent again is caught again. */
  complete(request: WireRequest, reply: WireReply | undefined): ReplyLoss | undefined {
    if (request !== this.#caught || reply?.status === 'resend') return undefined;
    this.isAnswered = true;
    if (reply?.injected === true) this.sprungMs = performance.now();
    if (this.plan.effect !== 'lost-reply') return undefined;
    return {
      onClosed: () => {
        this.sprungMs = performance.now();
      },
    };
  }

  /** Whether the connection of the request was closed in place of its reply. */
  hasClosed(request: WireRequest): boolean {
    return (
      this.plan.effect === 'lost-reply' && this.sprungMs !== undefined && request === this.#caught
    );
  }

  /** Ends a delay. A request that arrives later is not delayed. */
  release(): void {
    this.isDelaying = false;
    this.#isReleased = true;
    this.#released.resolve(undefined);
  }
}
