/**
 * Copies a map if a good share of its entries has just changed. A long-lived Map retains deleted
 * entries in its former hash tables until a full garbage collection, which for a busy watch is
 * several megabytes a second.
 */
export function compacted<Key, Value>(map: Map<Key, Value>, changed: number): Map<Key, Value> {
  return map.size < changed * 8 ? new Map(map) : map;
}
