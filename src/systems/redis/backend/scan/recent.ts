/** Remembers the latest names or owners of a scan, to detect duplicates. */

/** It remembers this many to twice this many. */
const memory = 4096;

/**
 * A bounded set that evicts its older half at once. Deleting single members from the front of a Set
 * is slow, because it leaves tombstones.
 */
export class Recent<T> {
  #young = new Set<T>();
  #old = new Set<T>();

  has(member: T): boolean {
    return this.#young.has(member) || this.#old.has(member);
  }

  /** Returns false if the member is already present. */
  add(member: T): boolean {
    if (this.has(member)) return false;
    this.#young.add(member);
    if (this.#young.size >= memory) {
      this.#old = this.#young;
      this.#young = new Set();
    }
    return true;
  }
}
