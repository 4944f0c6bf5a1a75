/** Finds wait-for cycles of any length among the locks of one target, in linear time. Pure. */
import { valueOf } from '../../base/domain/known.ts';
import { holdingSessions, sessionOf, warning } from '../../locks/model/diagnosis.ts';
import type { LockNote, LockSnapshot } from '../../locks/model/lock.ts';

/** A lock points to its holders' sessions, and a session to the locks that it waits for. */
interface Vertex {
  readonly name: string;
  readonly isLock: boolean;
  readonly next: Vertex[];
  readonly previous: Vertex[];
}

/**
 * Returns a note for each lock in a cycle, by name. Locks that only wait for a cycle have none.
 * @param ended grants that have ended since. A blocked thread releases nothing, so their sessions have several threads.
 */
export function findWaitCycles(
  locks: readonly LockSnapshot[],
  ended: readonly LockSnapshot[] = [],
): ReadonlyMap<string, LockNote> {
  const busy = new Set(ended.flatMap((lock) => [...holdingSessions(lock)]));
  const notes = new Map<string, LockNote>();
  for (const component of strongComponents(buildGraph(locks))) {
    const members = [...component].filter(({ isLock }) => isLock);
    const successors = new Map<Vertex | undefined, Vertex | undefined>(
      [...component].map((vertex) => [vertex, vertex.next.find((one) => component.has(one))]),
    );
    // One thread waits for only one lock.
    const isShared = [...component].some(
      ({ isLock, name, next }) => !isLock && (busy.has(name) || next.length > 1),
    );
    for (const lock of members) {
      const holder = successors.get(lock);
      const awaited = successors.get(holder);
      if (holder === undefined || awaited === undefined) continue;
      const text = `cycle of ${members.length} locks: holder ${holder.name} waits for ${awaited.name}`;
      notes.set(
        lock.name,
        isShared
          ? warning('holder-waits', `${text}, but threads share these sessions`)
          : warning('wait-cycle', text),
      );
    }
  }
  return notes;
}

function buildGraph(locks: readonly LockSnapshot[]): readonly Vertex[] {
  const sessions = new Map<string, Vertex>();
  const session = (name: string): Vertex => {
    const vertex = sessions.get(name) ?? { name, isLock: false, next: [], previous: [] };
    sessions.set(name, vertex);
    return vertex;
  };
  const link = (from: Vertex, to: Vertex): void => {
    from.next.push(to);
    to.previous.push(from);
  };
  return locks.flatMap((snapshot) => {
    const { ref, mode, holders, waiters } = snapshot;
    const holds = valueOf(holders) ?? [];
    // Any holder of a semaphore can unblock its waiters.
    if (waiters.kind !== 'exact' || (mode === 'semaphore' && holds.length > 1)) return [];
    const lock: Vertex = { name: ref.name, isLock: true, next: [], previous: [] };
    const holding = holdingSessions(snapshot);
    for (const name of holding) link(lock, session(name));
    for (const waiter of waiters.list) {
      const name = sessionOf(waiter, waiter.lease);
      // Threads that share a session often queue for the same lock.
      if (name !== undefined && !holding.has(name)) link(session(name), lock);
    }
    return lock;
  });
}

/** Kosaraju's algorithm, without recursion. */
function* strongComponents(roots: readonly Vertex[]): Generator<ReadonlySet<Vertex>> {
  const unassigned = new Set(postOrder(roots).reverse());
  for (const root of unassigned) {
    unassigned.delete(root);
    const component = new Set([root]);
    for (const { previous } of component) {
      for (const vertex of previous) if (unassigned.delete(vertex)) component.add(vertex);
    }
    yield component;
  }
}

function postOrder(roots: readonly Vertex[]): Vertex[] {
  const order: Vertex[] = [];
  const seen = new Set<Vertex>();
  const stack = roots.map((vertex) => ({ vertex, isFinished: false }));
  for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
    const { vertex, isFinished } = top;
    if (isFinished) order.push(vertex);
    if (seen.has(vertex)) continue;
    seen.add(vertex);
    stack.push({ vertex, isFinished: true });
    for (const next of vertex.next) stack.push({ vertex: next, isFinished: false });
  }
  return order;
}
