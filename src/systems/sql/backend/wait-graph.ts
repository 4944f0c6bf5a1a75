/** Follows who waits for whom, the same way on every database. Pure. */
import type { ChainLink } from '../../../locks/model/holder.ts';
import { stringToText } from '../../../base/domain/text.ts';
import type { Wait, Waits } from './dialect.ts';

/** A shorter wait is normal on a busy database. */
export const longWaitMs = 3000;

/** A transaction that has been idle for this long is reported, even if nobody waits for it. */
export const longIdleMs = 10_000;

export class WaitGraph {
  readonly sessions: Waits['sessions'];
  readonly waits: Waits['waits'];
  readonly gap: Waits['gap'];
  readonly #waiters = new Map<string, string[]>();

  constructor({ sessions, waits, gap }: Waits) {
    this.sessions = sessions;
    this.waits = waits;
    this.gap = gap;
    const longestFirst = [...waits].sort(([, a], [, b]) => (b.waitedMs ?? 0) - (a.waitedMs ?? 0));
    for (const [id, { blockers }] of longestFirst) {
      for (const blocker of new Set(blockers)) {
        const waiters = this.#waiters.get(blocker) ?? [];
        this.#waiters.set(blocker, waiters);
        waiters.push(id);
      }
    }
  }

  /** The waits that a session causes directly, the longest first. */
  waitsOn(id: string): readonly Wait[] {
    return (this.#waiters.get(id) ?? []).flatMap((waiter) => this.waits.get(waiter) ?? []);
  }

  /** The sessions that block others and wait for no known session, and one session of each cycle. */
  roots(): readonly string[] {
    const roots = [...this.#waiters.keys()].filter((id) => this.#blockerOf(id) === undefined);
    const reached = new Set(roots.flatMap((id) => [...this.#children(id).keys()]));
    for (const id of this.#waiters.keys()) {
      if (reached.has(id)) continue;
      const [root = id] = this.#path(id);
      roots.push(root);
      for (const member of this.#children(root).keys()) reached.add(member);
    }
    return roots;
  }

  /** A root has a blocker only if it stands for a cycle. */
  isInCycle(root: string): boolean {
    return this.#blockerOf(root) !== undefined;
  }

  /** The root, then each session that it blocks, below its nearest blocker. */
  tree(root: string): readonly ChainLink[] {
    const children = this.#children(root);
    const links: ChainLink[] = [];
    const stack: (readonly [string, number])[] = [[root, 0]];
    for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
      const [id, depth] = top;
      links.push(this.#link(id, depth));
      for (const child of children.get(id)?.toReversed() ?? []) stack.push([child, depth + 1]);
    }
    return links;
  }

  /** The sessions from a root down to this one. */
  pathTo(id: string): readonly ChainLink[] {
    return this.#path(id).map((one, depth) => this.#link(one, depth));
  }

  #path(id: string): readonly string[] {
    const path = new Set([id]);
    // In a cycle, the set stops growing.
    for (const one of path) path.add(this.#blockerOf(one) ?? one);
    return [...path].reverse();
  }

  /** Prefers a holder to the waiters ahead in the queue, and the oldest transaction among holders. */
  #blockerOf(id: string): string | undefined {
    const rank = (one: string): number =>
      this.waits.has(one) ? -1 : (this.sessions.get(one)?.transactionAgeMs ?? 0);
    return this.waits.get(id)?.blockers.toSorted((a, b) => rank(b) - rank(a))[0];
  }

  /** A breadth-first search: iterating a map also visits the entries that are added meanwhile. */
  #children(root: string): ReadonlyMap<string, readonly string[]> {
    const children = new Map<string, string[]>([[root, []]]);
    for (const [id, own] of children) {
      for (const waiter of this.#waiters.get(id) ?? []) {
        if (children.has(waiter)) continue;
        children.set(waiter, []);
        own.push(waiter);
      }
    }
    return children;
  }

  #link(id: string, depth: number): ChainLink {
    const { host, details = {}, transactionAgeMs } = this.sessions.get(id) ?? {};
    const { awaited, waitedMs } = this.waits.get(id) ?? {};
    const text = (value: string | null | undefined): ChainLink['user'] =>
      (value ?? '') === '' ? undefined : stringToText(value ?? '');
    return {
      session: stringToText(id),
      depth,
      application: text(details['application']),
      address: text(host),
      user: text(details['user']),
      state: text(details['state']),
      transactionAgeMs,
      statement: text(details['statement']),
      waitsFor: text(awaited),
      waitedMs,
    };
  }
}
