/** The sets of servers on which the trials of one part run. A further one is opened when a trial finds none free. */

/** @returns undefined if the set cannot be used. No further one is then opened. */
export type OpenSet<Slot> = (index: number) => Promise<Slot | undefined>;

/** What a trial leaves on its set, such as running processes or a stopped replica, is of most use to a similar one. */
export interface SetUse {
  readonly fault: string;
  readonly waitsAside: boolean;
}

/** PostgreSQL and Redis, with their data. It stands until a set has been opened. */
const typicalOpenMs = 1000;

export class ServerSets<Slot> {
  /** The longest unused comes first. */
  readonly #free: { readonly set: Slot; readonly lastUse?: SetUse }[];
  readonly #openings = new Set<Promise<void>>();
  readonly #opened = { ms: 0, count: 0 };
  #open: OpenSet<Slot> | undefined;
  #lastIndex = 0;

  constructor(first: Slot, open?: OpenSet<Slot>) {
    this.#free = [{ set: first }];
    this.#open = open;
  }

  get count(): number {
    return 1 + this.#opened.count;
  }

  /** How many there can be. */
  get maxCount(): number {
    return this.#open === undefined ? this.count : Infinity;
  }

  get openingCount(): number {
    return this.#openings.size;
  }

  get freeCount(): number {
    return this.#free.length;
  }

  /** The mean time until a further set has its data. */
  get openMs(): number {
    const { ms, count } = this.#opened;
    return count === 0 ? typicalOpenMs : ms / count;
  }

  take({ fault, waitsAside }: SetUse): Slot | undefined {
    const similarities = this.#free.map(({ lastUse }) =>
      lastUse?.waitsAside === waitsAside ? 1 + Number(lastUse.fault === fault) : 0,
    );
    return this.#free.splice(similarities.lastIndexOf(Math.max(...similarities)), 1)[0]?.set;
  }

  giveBack(set: Slot, lastUse: SetUse): void {
    this.#free.push({ set, lastUse });
  }

  /** @returns undefined if there can be no further set */
  openAnother(): Promise<void> | undefined {
    if (this.#open === undefined) return undefined;
    this.#lastIndex += 1;
    const opening = this.#add(this.#open(this.#lastIndex)).finally(() =>
      this.#openings.delete(opening),
    );
    this.#openings.add(opening);
    return opening;
  }

  /** Servers that are still starting could not be stopped. */
  async untilOpened(): Promise<void> {
    await Promise.allSettled(this.#openings);
  }

  async #add(opening: Promise<Slot | undefined>): Promise<void> {
    const startedMs = performance.now();
    const set = await opening;
    if (set === undefined) {
      this.#open = undefined;
      return;
    }
    this.#opened.ms += performance.now() - startedMs;
    this.#opened.count += 1;
    this.#free.push({ set });
  }
}
