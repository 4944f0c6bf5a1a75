/**
 * Exports the locks with the most wait time by name, because group metrics hide a single busy lock.
 */
import { Gauge, type Registry } from 'prom-client';
import { remember } from '../../base/domain/remember.ts';
import { parseText } from '../../base/domain/text.ts';

interface Heat {
  acquires: number;
  failed: number;
  waitedS: number;
  heldS: number | undefined;
}

/** The limit on tracked names. The least recently used is evicted first. */
const maxCounted = 20_000;
const longestName = 200;

export class HotResources {
  readonly #max: number;
  readonly #heats = new Map<string, Heat>();
  readonly #gauges: Readonly<Record<keyof Heat, Gauge>>;

  /** @param max the number of locks to export */
  constructor(registry: Registry, max: number) {
    this.#max = max;
    const gauge = (name: string, help: string): Gauge =>
      new Gauge({
        name: `fencepost_hot_resource_${name}`,
        help: `${help}, for the locks with the most wait time since the watch started.`,
        labelNames: ['resource'],
        registers: [registry],
      });
    this.#gauges = {
      acquires: gauge('acquires', 'Acquire attempts'),
      failed: gauge('failed_acquires', 'Failed acquire attempts'),
      waitedS: gauge('waited_seconds', 'Time spent waiting to acquire'),
      heldS: gauge('held_seconds', 'Hold time reported by holders'),
    };
  }

  acquired(lock: string, waitedS: number, granted: boolean): void {
    const heat = this.#heats.get(lock) ?? { acquires: 0, failed: 0, waitedS: 0, heldS: undefined };
    heat.acquires += 1;
    heat.failed += granted ? 0 : 1;
    heat.waitedS += waitedS;
    remember(this.#heats, lock, heat, maxCounted);
  }

  held(lock: string, seconds: number): void {
    const heat = this.#heats.get(lock);
    if (heat !== undefined) heat.heldS = (heat.heldS ?? 0) + seconds;
  }

  /** Updates the gauges. Called before each scrape. */
  refresh(): void {
    for (const gauge of Object.values(this.#gauges)) gauge.reset();
    const hottest = [...this.#heats]
      .sort(([, a], [, b]) => b.waitedS - a.waitedS || b.acquires - a.acquires)
      .slice(0, this.#max);
    for (const [lock, { acquires, failed, waitedS, heldS }] of hottest) {
      const labels = { resource: parseText(lock.slice(0, longestName)) };
      this.#gauges.acquires.set(labels, acquires);
      this.#gauges.failed.set(labels, failed);
      this.#gauges.waitedS.set(labels, waitedS);
      if (heldS !== undefined) this.#gauges.heldS.set(labels, heldS);
    }
  }
}
