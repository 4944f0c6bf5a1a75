/** As `Map.prototype.getOrInsertComputed`, which Node 20 lacks. */
export function getOrInsert<Key, Value>(
  map: Map<Key, Value>,
  key: Key,
  compute: () => NoInfer<Value>,
): Value {
  const value = map.get(key) ?? compute();
  map.set(key, value);
  return value;
}
