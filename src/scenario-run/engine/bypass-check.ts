/**
 * Detects lock operations that bypassed the worker's proxies, and so every fault that the proxies
 * inject. It needs no client list from the server and works on every backend.
 */
import type { Evidence } from '../../base/domain/evidence.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type { Actor } from '../workers/actor.ts';
import type { LockWatch } from './lock-watch.ts';
import { usesLock } from '../plan/worker-demands.ts';
import { workerBytes } from '../workers/worker-proxies.ts';
import type { ChaosSupport } from '../../chaos/protocol/support.ts';

export class BypassCheck {
  readonly #actors: readonly Actor[];
  readonly #watches: readonly LockWatch[];
  /** By worker: an operation that succeeded without a request. */
  readonly #unsentActions = new Map<string, string>();

  constructor(actors: readonly Actor[], watches: readonly LockWatch[], support: ChaosSupport) {
    this.#actors = actors;
    this.#watches = watches;
    const remote = [
      'acquire',
      'release',
      ...(support.renewsInBackground === true ? [] : ['renew']),
    ];
    for (const { id, handle, proxies } of actors) {
      handle.onMessage(({ message }) => {
        if (message.type !== 'result' || message.outcome !== 'ok') return;
        const sent = proxies.traffic.lastRequestAtNs >= BigInt(message.invokedAtNs);
        if (!sent && remote.includes(message.action)) this.#unsentActions.set(id, message.action);
      });
    }
  }

  /** One message for each worker that bypassed its proxies. */
  problems(scenario: Scenario): readonly string[] {
    return this.#actors.flatMap((actor) => {
      const finding = usesLock(scenario, actor.id) ? this.#finding(actor) : undefined;
      return finding === undefined ? [] : [`worker ${actor.id} bypassed its proxies: ${finding}`];
    });
  }

  /** Whether a fault in the proxies of `actor` applied to its lock operations. */
  evidence(actor: Actor, atNs: bigint): Evidence {
    const finding = this.#finding(actor);
    return {
      source: `proxies of ${actor.id}`,
      atNs,
      fact:
        finding ?? `${workerBytes(actor.proxies.service)} bytes on the worker's own connections`,
      proves: `worker ${actor.id} uses its proxies`,
      holds: finding === undefined,
    };
  }

  #finding({ id, proxies }: Actor): string | undefined {
    if (workerBytes(proxies.service) === 0) return 'the proxies received nothing from the worker';
    const owner = this.#watches
      .flatMap(({ owners }) => owners)
      .find((one) => proxies.traffic.lacksToken(one));
    if (owner !== undefined)
      return `the lock was granted to ${owner}, but no request with that owner token went through the proxies`;
    const action = this.#unsentActions.get(id);
    return action === undefined
      ? undefined
      : `${action} succeeded without a request through the proxies`;
  }
}
