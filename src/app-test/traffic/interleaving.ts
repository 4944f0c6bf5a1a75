/**
 * One schedule that ran: a prefix of A, a prefix of B, the rest of A, and the rest of B. Another
 * schedule is equivalent to it if B overtakes A in the same pairs of conflicting requests. Every request
 * then gets the same reply, so the instances send the same requests, and leave the same data.
 */
import { conflicts, type Footprint } from './footprints.ts';

export interface InterleavedRequest {
  /** The ID of its point, if it is part of the work. */
  readonly id: string | undefined;
  readonly footprint: Footprint;
  readonly arrivedMs: number;
  readonly repliedMs: number;
}

/** The numbers of requests that may have been sent while an instance is held at a point. */
type Cuts = ReadonlyMap<string, readonly [fewest: number, most: number]>;

/** Where A and B are held. Without `b`, B goes as far as it can. */
export interface Holds {
  readonly a: string;
  readonly b?: string | undefined;
}

export class Interleaving {
  readonly #cutsOfA: Cuts;
  readonly #cutsOfB: Cuts;
  /** For each request of A, the first of B that conflicts with it. */
  readonly #firstRival: readonly number[];
  /** For each request of B, the last of A that conflicts with it. */
  readonly #lastRival: readonly number[];
  readonly #sentByB: number;
  readonly #ownClass: string;

  /** @param sentByA before its hold @param sentByB before A resumed */
  constructor(
    a: readonly InterleavedRequest[],
    b: readonly InterleavedRequest[],
    sentByA: number,
    sentByB: number,
  ) {
    this.#cutsOfA = cutsOf(a);
    this.#cutsOfB = cutsOf(b);
    this.#firstRival = mapFootprints(a, (own) => {
      const at = b.findIndex(({ footprint }) => conflicts(own, footprint));
      return at === -1 ? Infinity : at;
    });
    this.#lastRival = mapFootprints(b, (own) =>
      a.findLastIndex(({ footprint }) => conflicts(own, footprint)),
    );
    this.#sentByB = sentByB;
    this.#ownClass = this.#classAt(sentByA, sentByB);
  }

  /** Whether the schedule with these holds is equivalent to this one. */
  covers(holds: Holds): boolean {
    return this.classOf(holds) === this.#ownClass;
  }

  /**
   * Equal for schedules that are equivalent if they send the requests of this one.
   * @returns undefined if this one has no such points, or does not show what runs before them
   */
  classOf({ a, b }: Holds): string | undefined {
    const cutsOfA = this.#cutsOfA.get(a);
    const cutsOfB = b === undefined ? [this.#sentByB, this.#sentByB] : this.#cutsOfB.get(b);
    if (cutsOfA === undefined || cutsOfB === undefined) return undefined;
    const [fewestOfB = 0, mostOfB = 0] = cutsOfB;
    const narrowest = this.#classAt(cutsOfA[1], fewestOfB);
    return narrowest === this.#classAt(cutsOfA[0], mostOfB) ? narrowest : undefined;
  }

  /** The first request of A that is overtaken, and the last of B that overtakes, determine all the others. */
  #classAt(sentByA: number, sentByB: number): string {
    let [first, last] = [sentByA, sentByB - 1];
    while ((this.#firstRival[first] ?? -1) >= sentByB) first += 1;
    while ((this.#lastRival[last] ?? Infinity) < sentByA) last -= 1;
    return last < 0 ? 'serial' : `${first} ${last}`;
  }
}

/** A long run repeats few footprints, so each is evaluated once. */
function mapFootprints(
  steps: readonly InterleavedRequest[],
  valueOf: (own: Footprint) => number,
): number[] {
  const values = new Map<string, number>();
  return steps.map(({ footprint }) => {
    const key = [...footprint].join();
    const value = values.get(key) ?? valueOf(footprint);
    values.set(key, value);
    return value;
  });
}

/** Requests that overlap in time come from parallel code, where holding one lets the others pass. */
function cutsOf(steps: readonly InterleavedRequest[]): Cuts {
  const arrivalsMs = steps.map(({ arrivedMs }) => arrivedMs);
  for (let at = steps.length - 2; at >= 0; at -= 1)
    arrivalsMs[at] = Math.min(arrivalsMs[at] ?? 0, arrivalsMs[at + 1] ?? 0);
  const cuts = new Map<string, readonly [number, number]>();
  let [start, busyUntilMs] = [0, 0];
  steps.forEach(({ repliedMs }, at) => {
    busyUntilMs = Math.max(busyUntilMs, repliedMs);
    if ((arrivalsMs[at + 1] ?? Infinity) < busyUntilMs) return;
    for (const { id } of steps.slice(start, at + 1))
      if (id !== undefined) cuts.set(id, [start, at > start ? at + 1 : start]);
    start = at + 1;
  });
  return cuts;
}
