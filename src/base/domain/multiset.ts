/** The difference of two multisets. */
export function without<T>(items: readonly T[], others: readonly T[]): readonly T[] {
  const counts = new Map<string, number>();
  for (const text of others.map((item) => JSON.stringify(item)))
    counts.set(text, (counts.get(text) ?? 0) + 1);
  return items.filter((item) => {
    const text = JSON.stringify(item);
    const count = counts.get(text) ?? 0;
    counts.set(text, count - 1);
    return count <= 0;
  });
}
