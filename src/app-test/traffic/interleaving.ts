/**
 * One schedule that ran: a prefix of A, a prefix of B, the rest of A, and the rest of B. Another
 * schedule is equivalent to it if B overtakes A in the same pairs of conflicting requests. Every request
 * then gets the same reply, so the instances send the same requests, and leave the same data.
 *
 * A plain read may also change sides, if a trial has shown that it gets the same reply there. That
 * trial is the witness: it held A at the same point, so it began with the same two prefixes.
 */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { conflicts, type Footprint } from './footprints.ts';

export interface InterleavedRequest {
  /** The ID of its point, if it is part of the work. */
  readonly id: string | undefined;
  readonly footprint: Footprint;
  /** Set for a plain read. It is equal where the same query returned the same rows. */
  readonly result?: string | undefined;
  /** It is the commit of the request before it, and has the same times. */
  readonly isCommit?: boolean;
  readonly arrivedMs: number;
  readonly repliedMs: number;
}

type Range = readonly [fewest: number, most: number];

/** The numbers of requests that may have been sent while an instance is held at a point. */
type Cuts = ReadonlyMap<string, Range>;

/** How many requests had been sent at each switch. */
export interface Switches {
  /** By A, before its hold. */
  readonly a: number;
  /** By B, before A resumed. */
  readonly b: number;
  /** By A, if it then waited for a lock of B. The rest of B came before its other requests. */
  readonly blocked?: number | undefined;
}

type Step = Pick<InterleavedRequest, 'id' | 'result'>;
type Sides<T> = Readonly<Record<'a' | 'b', T>>;

/** An interleaving as JSON. */
export interface SavedInterleaving {
  readonly steps: Sides<readonly Step[]>;
  readonly cuts: Sides<readonly (readonly [id: string, Range])[]>;
  /** The positions of the requests of A that conflict with a request of B. Equal footprints share a list. */
  readonly rivalLists: readonly (readonly number[])[];
  /** For each request of B, the position of its list in `rivalLists`. */
  readonly rivals: readonly number[];
  readonly switches: Switches;
}

type Observed = readonly [
  a: readonly InterleavedRequest[],
  b: readonly InterleavedRequest[],
  switches: Switches,
];

export class Interleaving {
  readonly #saved: SavedInterleaving;
  readonly #cuts: Sides<Cuts>;
  /** The results of the reads in its two prefixes, by ID. */
  readonly #witnessed: Sides<ReadonlyMap<string | undefined, string | undefined>>;

  constructor(...from: Observed | readonly [SavedInterleaving]) {
    this.#saved = from.length === 1 ? from[0] : summaryOf(...from);
    const { steps, cuts, switches } = this.#saved;
    const resultsIn = (side: 'a' | 'b'): Map<string | undefined, string | undefined> =>
      new Map(steps[side].slice(0, switches[side]).map(({ id, result }) => [id, id && result]));
    this.#cuts = { a: new Map(cuts.a), b: new Map(cuts.b) };
    this.#witnessed = { a: resultsIn('a'), b: resultsIn('b') };
  }

  /** @param mask replaces the result of a read, and keeps equal results equal */
  toSaved(mask: (result: string) => string): SavedInterleaving {
    const { a, b } = this.#saved.steps;
    const masked = ({ id, result }: Step): Step => ({ id, result: result && mask(result) });
    return { ...this.#saved, steps: { a: a.map(masked), b: b.map(masked) } };
  }

  /**
   * Tells which of the schedules that hold A at one point are equivalent to this one.
   * @param witness held A at that point, and did not hold B
   * @returns a test for the point at which B is held. Without one, B goes as far as it can.
   */
  coverageAt(pointOfA: string, witness?: Interleaving): (pointOfB?: string) => boolean {
    const cutsOfA = this.#cuts.a.get(pointOfA);
    const { b, blocked = Infinity } = this.#saved.switches;
    if (cutsOfA === undefined || cutsOfA[1] >= blocked) return () => false;
    const ranges = [...new Set(cutsOfA)].map((sentByA) => this.#rangeOfB(sentByA, witness));
    return (pointOfB) => {
      const cuts: Range | undefined = pointOfB === undefined ? [b, b] : this.#cuts.b.get(pointOfB);
      return cuts !== undefined && ranges.every(([min, max]) => min <= cuts[0] && cuts[1] <= max);
    };
  }

  /** The lengths of the prefix of B that give an equivalent schedule after this prefix of A. */
  #rangeOfB(sentByA: number, witness: Interleaving | undefined): Range {
    const { steps, rivalLists, rivals, switches: own } = this.#saved;
    const isWitnessed = (side: 'a' | 'b', at: number): boolean => {
      const { id, result } = steps[side][at] ?? {};
      return (
        result !== undefined && witness !== undefined && witness.#witnessed[side].get(id) === result
      );
    };
    // Those of A that only one of the two schedules has in its prefix.
    const changesSides = (at: number): boolean =>
      at < sentByA ? at >= own.a && !isWitnessed('a', at) : at < own.a;
    const disturbed = rivalLists.map((list) => list.some(changesSides));
    let [fewest, most] = [0, Infinity];
    rivals.forEach((list, at) => {
      const last = rivalLists[list]?.at(-1) ?? -1;
      const isEarly = at < own.b;
      const isDisturbed = disturbed[list] === true;
      // Whether it meets A as it does here, if it is in the prefix of B and if it is not.
      const fitsEarly = (isEarly ? !isDisturbed : last < sentByA) || isWitnessed('b', at);
      const fitsLate = !isEarly || last < own.a || (last < sentByA && !isDisturbed);
      if (!fitsEarly) most = Math.min(most, at);
      if (!fitsLate) fewest = at + 1;
    });
    return [fewest, most];
  }
}

function summaryOf(...[a, b, switches]: Observed): SavedInterleaving {
  const stepOf = ({ id, result }: Step): Step => ({ id, result });
  return {
    steps: { a: a.map(stepOf), b: b.map(stepOf) },
    cuts: { a: [...cutsOf(a)], b: [...cutsOf(b)] },
    ...rivalsOf(b, a.slice(0, switches.blocked)),
    switches,
  };
}

/** A long run repeats few footprints, so each is evaluated once. */
function rivalsOf(
  steps: readonly InterleavedRequest[],
  others: readonly InterleavedRequest[],
): Pick<SavedInterleaving, 'rivalLists' | 'rivals'> {
  const rivalLists: (readonly number[])[] = [];
  const positions = new Map<string, number>();
  const rivals = steps.map(({ footprint }) =>
    getOrInsert(positions, [...footprint].join(), () => {
      const list = others.flatMap((other, at) => (conflicts(footprint, other.footprint) ? at : []));
      return rivalLists.push(list) - 1;
    }),
  );
  return { rivalLists, rivals };
}

/** Requests that overlap in time come from parallel code, where holding one lets the others pass. */
function cutsOf(steps: readonly InterleavedRequest[]): Cuts {
  const arrivalsMs = steps.map(({ arrivedMs }) => arrivedMs);
  for (let at = steps.length - 2; at >= 0; at -= 1)
    arrivalsMs[at] = Math.min(arrivalsMs[at] ?? 0, arrivalsMs[at + 1] ?? 0);
  const cuts = new Map<string, Range>();
  let [start, busyUntilMs] = [0, 0];
  steps.forEach(({ repliedMs }, at) => {
    busyUntilMs = Math.max(busyUntilMs, repliedMs);
    if ((arrivalsMs[at + 1] ?? Infinity) < busyUntilMs) return;
    if (steps[at + 1]?.isCommit === true) return;
    const group = steps.slice(start, at + 1);
    const isParallel = group.filter(({ isCommit }) => isCommit !== true).length > 1;
    for (const [offset, { id }] of group.entries()) {
      const own = start + offset;
      if (id !== undefined) cuts.set(id, isParallel ? [start, at + 1] : [own, own]);
    }
    start = at + 1;
  });
  return cuts;
}
