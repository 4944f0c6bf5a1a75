/**
 * Searches for an order of what happened to a lock that explains why acquires were refused, where no
 * sweep can tell: several holders at once, and acquires whose reply was lost. After Wing and Gong, and
 * Lowe: one pass over the replies with all states that the lock may be in. Bounded by how many states it
 * looks at, and so in memory and time; never by a clock, or the same history would get another verdict on
 * another machine.
 */

/** What a holder takes. */
export interface Share {
  /** Holds of one identity never conflict. */
  readonly identity: string;
  /** 0 for the whole lock. */
  readonly permits: number;
  /** How many there are; Infinity for read locks. */
  readonly limit: number;
}

/** Something that happened at one instant from `from` to `to`; never, perhaps, where `to` is Infinity. */
export interface Bounds {
  readonly from: number;
  readonly to: number;
}

export interface Stay extends Share {
  readonly begin: Bounds;
  readonly end: Bounds;
}

/** An acquire that others were in the way of. */
export interface Refusal extends Share {
  readonly at: Bounds;
}

interface Move {
  readonly what: 'begin' | 'end' | 'refusal';
  readonly number: number;
  readonly at: Bounds;
  readonly share: Share;
}

interface State {
  /** Moves made before their time was up: all others are made in every state, or in none. */
  readonly done: ReadonlySet<Move>;
  readonly holders: readonly Share[];
}

/** Some tens of megabytes, and about a second. */
const maxStates = 100_000;
/** How many comparisons of two states take as long as a new one. */
const comparisonsAsOne = 20;

/**
 * Whether some order explains all refusals of holds that are explained without them; undefined
 * where the bound was reached first.
 */
export function isExplained(
  stays: readonly Stay[],
  refusals: readonly Refusal[],
): boolean | undefined {
  const moves = [
    ...stays.flatMap((stay) => [
      { what: 'begin', at: stay.begin, share: stay } as const,
      { what: 'end', at: stay.end, share: stay } as const,
    ]),
    ...refusals.map((refusal) => ({ what: 'refusal', at: refusal.at, share: refusal }) as const),
  ].map((move, number): Move => ({ ...move, number }));
  const byBegin = moves.toSorted((a, b) => b.at.from - a.at.from);
  const untilNs = refusals.reduce((latest, { at }) => Math.max(latest, at.to), -Infinity);
  const search = new Search();
  for (const due of moves.toSorted((a, b) => a.at.to - b.at.to)) {
    if (due.at.to === Infinity) break;
    if (due.at.to > untilNs && search.states.some(isAsIfUnrefused)) return true;
    for (let next = byBegin.at(-1); next !== undefined; next = byBegin.at(-1)) {
      if (next.at.from > due.at.to) break;
      search.open.add(next);
      byBegin.pop();
    }
    search.reach(due);
    if (search.seen > maxStates) return undefined;
    if (search.states.length === 0) return false;
  }
  return true;
}

class Search {
  /** Moves that may be made by now, and need not have been. */
  readonly open = new Set<Move>();
  states: readonly State[] = [{ done: new Set(), holders: [] }];
  seen = 0;

  /** Goes on to all states in which `due` was made. */
  reach(due: Move): void {
    const known = new Set<string>();
    const reached: State[] = [];
    const next = this.states.map((state) => this.#settled(state));
    for (let state = next.pop(); state !== undefined; state = next.pop()) {
      const key = [...state.done]
        .map(({ number }) => number)
        .sort()
        .join();
      if (known.has(key)) continue;
      known.add(key);
      this.seen += 1;
      if (this.seen > maxStates) return;
      if (state.done.has(due)) reached.push(state);
      else for (const move of this.open) next.push(...this.#after(state, move));
    }
    this.open.delete(due);
    this.seen += Math.floor(reached.length ** 2 / comparisonsAsOne);
    if (this.seen > maxStates) return;
    this.states = reached
      .filter((state) => !reached.some((other) => other !== state && isAhead(other, state)))
      .map(({ done, holders }) => ({
        done: new Set([...done].filter((one) => one !== due)),
        holders,
      }));
  }

  /** The state after this move, if it can be made. */
  #after({ done, holders }: State, move: Move): readonly State[] {
    const { what, share } = move;
    if (done.has(move) || what === 'refusal') return [];
    if (what === 'begin' ? !hasRoom(share, holders) : !holders.includes(share)) return [];
    const left = what === 'begin' ? [...holders, share] : holders.filter((one) => one !== share);
    return [this.#settled({ done: new Set([...done, move]), holders: left })];
  }

  /** A refusal changes nothing: it is made as soon as somebody is in its way. */
  #settled({ done, holders }: State): State {
    const refused = [...this.open].filter(
      (move) => move.what === 'refusal' && !done.has(move) && isInTheWay(holders, move.share),
    );
    return refused.length === 0
      ? { done, holders }
      : { done: new Set([...done, ...refused]), holders };
  }
}

/** Whether everything that can follow `behind` can follow `state` as well, which has made fewer moves. */
function isAhead(state: State, behind: State): boolean {
  if (state.done.size >= behind.done.size) return false;
  for (const move of state.done) if (!behind.done.has(move)) return false;
  const more = [...behind.done].filter((move) => !state.done.has(move));
  // A refusal, or a stay that is over, must still find its time: unless it need not have been.
  const needed = new Set(
    more.flatMap(({ what, share, at }) => (what === 'begin' && at.to < Infinity ? [share] : [])),
  );
  return more.every(
    ({ what, share }) => what === 'begin' || (what === 'end' && !needed.has(share)),
  );
}

/** Nobody holds the lock, or has left it, earlier than it must be: from here on the holds explain themselves. */
function isAsIfUnrefused({ done }: State): boolean {
  const begun = new Set<Share>();
  const ended = new Set<Share>();
  for (const { what, share } of done) (what === 'begin' ? begun : ended).add(share);
  return begun.size === ended.size && [...begun].every((share) => ended.has(share));
}

function hasRoom(wanted: Share, holders: readonly Share[]): boolean {
  const others = holders.filter(({ identity }) => identity !== wanted.identity);
  return !isInTheWay(others, wanted);
}

/** Whether these holders keep an acquire from its share. */
export function isInTheWay(holders: readonly Share[], { permits, limit }: Share): boolean {
  if (permits === 0) return holders.length > 0;
  let out = permits;
  for (const holder of holders) {
    if (holder.permits === 0) return true;
    out += holder.permits;
  }
  return out > limit;
}
