/** Finds a child by name in constant time. A queue can have tens of thousands of children. */
import type { ZooKeeperChild } from './types.ts';

type Children = readonly ZooKeeperChild[];

/** Up to this length, a search is cheaper than an index. */
const maxSearched = 16;
const indexes = new WeakMap<Children, ReadonlyMap<string | undefined, ZooKeeperChild>>();

export function childNamed(
  children: Children,
  name: string | undefined,
): ZooKeeperChild | undefined {
  if (children.length <= maxSearched) return children.find((child) => child.name === name);
  let index = indexes.get(children);
  if (index === undefined) {
    index = new Map(children.map((child) => [child.name, child]));
    indexes.set(children, index);
  }
  return index.get(name);
}
