/** Compares times that may come from different hosts. The events of one process share a clock. */
import { groupBy } from '../../../base/domain/group-by.ts';
import type { TimedEvent } from './timed-events.ts';

export class ClockSkew {
  /** The most by which two clocks differ. Infinity if they are unrelated. */
  readonly boundNs: number;
  readonly #events: readonly TimedEvent[];

  constructor(events: readonly TimedEvent[], boundNs: number) {
    this.#events = events;
    this.boundNs = boundNs;
  }

  /** The most by which the clocks of two events differ. */
  betweenNs(seq: number, otherSeq: number): number {
    return this.boundNs === 0 || this.#clockOf(seq) === this.#clockOf(otherSeq) ? 0 : this.boundNs;
  }

  /**
   * Finds what no skew can explain: among all items with the bound as a margin, or else among those
   * of one clock without a margin.
   */
  findCertain<Item, Found>(
    items: readonly Item[],
    seqOf: (item: Item) => number,
    find: (items: readonly Item[], marginNs: number) => Found | undefined,
  ): Found | undefined {
    const found = this.boundNs === Infinity ? undefined : find(items, this.boundNs);
    if (found !== undefined || this.boundNs === 0) return found;
    return [...groupBy(items, (item) => this.#clockOf(seqOf(item))).values()]
      .map((own) => find(own, 0))
      .find((one) => one !== undefined);
  }

  #clockOf(seq: number): string {
    const event = this.#events[seq];
    return JSON.stringify([event?.clock, event?.process]);
  }
}
