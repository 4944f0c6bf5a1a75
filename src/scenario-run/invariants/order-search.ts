/**
 * Searches for a linearization that explains refused acquires, in cases that a sweep cannot decide:
 * concurrent holders, and acquires whose reply was lost. Following Wing and Gong, and Lowe, it
 * makes one pass over the replies and tracks every possible lock state. A state count bounds its
 * memory and time; a timeout would make the verdict depend on the machine.
 */

/** The part of the lock that a holder takes. */
export interface Share {
  /** Holds of one identity never conflict. */
  readonly identity: string;
  /** 0 for the whole lock. */
  readonly permits: number;
  /** The total number of permits; Infinity for read locks. */
  readonly limit: number;
}

/** Bounds the instant of an event. If `to` is Infinity, it may never have happened. */
export interface Bounds {
  readonly from: number;
  readonly to: number;
}

export interface Stay extends Share {
  readonly begin: Bounds;
  readonly end: Bounds;
}

/** An acquire that other holders blocked. */
export interface BlockedAcquire extends Share {
  readonly at: Bounds;
}

interface Move {
  readonly what: 'begin' | 'end' | 'refusal';
  readonly number: number;
  readonly at: Bounds;
  readonly share: Share;
}

interface State {
  /** Moves applied before their deadline. Every other move is applied in all states or none. */
  readonly done: ReadonlySet<Move>;
  readonly holders: readonly Share[];
}

/** Some tens of megabytes, and about a second. */
const maxStates = 100_000;
/** The number of state comparisons that cost as much as one new state. */
const comparisonsAsOne = 20;

/**
 * Whether some order explains all refusals, given holds that are valid without them. Returns
 * undefined if the state limit is reached.
 */
export function isExplained(
  stays: readonly Stay[],
  refusals: readonly BlockedAcquire[],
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
  /** Moves that are enabled but not yet due. */
  readonly open = new Set<Move>();
  states: readonly State[] = [{ done: new Set(), holders: [] }];
  seen = 0;

  /** Advances to all states in which `due` has been applied. */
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

  /** A refusal does not change the lock, so it is applied as soon as a holder blocks it. */
  #settled({ done, holders }: State): State {
    const refused = [...this.open].filter(
      (move) => move.what === 'refusal' && !done.has(move) && isInTheWay(holders, move.share),
    );
    return refused.length === 0
      ? { done, holders }
      : { done: new Set([...done, ...refused]), holders };
  }
}

/** Whether `state` dominates `behind`: it has fewer moves and allows every continuation. */
function isAhead(state: State, behind: State): boolean {
  if (state.done.size >= behind.done.size) return false;
  for (const move of state.done) if (!behind.done.has(move)) return false;
  const more = [...behind.done].filter((move) => !state.done.has(move));
  // An extra refusal or completed stay prevents dominance, unless the stay is optional.
  const needed = new Set(
    more.flatMap(({ what, share, at }) => (what === 'begin' && at.to < Infinity ? [share] : [])),
  );
  return more.every(
    ({ what, share }) => what === 'begin' || (what === 'end' && !needed.has(share)),
  );
}

/** Whether no hold started or ended early. The remaining holds then need no search. */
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

/** Whether these holders block an acquire of this share. */
export function isInTheWay(holders: readonly Share[], { permits, limit }: Share): boolean {
  if (permits === 0) return holders.length > 0;
  let out = permits;
  for (const holder of holders) {
    if (holder.permits === 0) return true;
    out += holder.permits;
  }
  return out > limit;
}
