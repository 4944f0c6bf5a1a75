/** Metrics for rejected writes, read from the protected resource without application events. */
import { Counter, Gauge, type Registry } from 'prom-client';
import { parseText } from '../../base/domain/text.ts';
import type { LockGroups } from '../watch/lock-groups.ts';

/** Stale attempts that were refused since the watch began, by lock. */
export type CountRefusals = () => Promise<ReadonlyMap<string, number>>;

export class ResourceMetrics {
  readonly #groups: LockGroups;
  readonly #count: CountRefusals;
  readonly #up: Gauge;
  readonly #refused: Counter;
  #asking: Promise<void> | undefined;

  constructor(registry: Registry, groups: LockGroups, count: CountRefusals) {
    this.#groups = groups;
    this.#count = count;
    const registers = [registry];
    this.#up = new Gauge({
      name: 'fencepost_resource_up',
      help: 'Whether the lock_attempts table of the protected resource could be read.',
      registers,
    });
    this.#refused = new Counter({
      name: 'fencepost_resource_stale_refusals_total',
      help: 'Writes rejected as stale, according to the lock_attempts table of the protected resource.',
      labelNames: ['group'],
      registers,
    });
  }

  /** Queries the resource before each scrape. If it is unreachable, the counters are unchanged. */
  refresh(): Promise<void> {
    // Concurrent scrapes share one query.
    this.#asking ??= this.#request().finally(() => {
      this.#asking = undefined;
    });
    return this.#asking;
  }

  async #request(): Promise<void> {
    let counts: ReadonlyMap<string, number>;
    try {
      counts = await this.#count();
    } catch {
      // `history --resource` reports the cause.
      this.#up.set(0);
      return;
    }
    this.#up.set(1);
    this.#refused.reset();
    for (const [lock, count] of counts) {
      this.#refused.inc({ group: this.#groups.of(parseText(lock)) }, count);
    }
  }
}
