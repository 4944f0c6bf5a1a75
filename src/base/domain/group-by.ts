/** As `Map.groupBy`, which Node 20 lacks. An item whose key is undefined is left out. */
export function groupBy<Item, Key>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Key | undefined,
): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (key === undefined) continue;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

/** One result for each group of items with the same key. */
export function mergeBy<Item, Merged>(
  items: Iterable<Item>,
  keyOf: (item: Item) => string,
  merge: (first: Item, group: readonly Item[]) => Merged,
): Merged[] {
  const groups = [...groupBy(items, keyOf).values()];
  return groups.flatMap((group) => group.slice(0, 1).map((first) => merge(first, group)));
}
