/** Keeps the requests with which a process asks for a unit of work that it may not have yet. */
import { deferred, type Deferred } from '../../base/domain/deferred.ts';
import type { WireRequest } from '../../chaos/proxy/wire.ts';

/** A deferred request is not part of the run. If its process is kept, it belongs to the next one. */
export class Deferrals {
  /** Without a rule, no request is deferred. */
  rule: ((channel: string, request: WireRequest) => boolean) | undefined;
  /** The blocking reads whose wait fencepost has ended. The process does not get their empty reply. */
  readonly recalled = new WeakSet<WireRequest>();
  #changed: Deferred<undefined> | undefined;

  /** @returns undefined if the request may go on. Otherwise, ask again when the promise has resolved. */
  of(channel: string, request: WireRequest): Promise<unknown> | undefined {
    if (this.rule?.(channel, request) !== true) return undefined;
    return (this.#changed ??= deferred<undefined>()).promise;
  }

  /** Call it when the rule may give another answer. */
  readonly review = (): void => {
    this.#changed?.resolve(undefined);
    this.#changed = undefined;
  };
}
