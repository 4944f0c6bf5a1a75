/**
 * The group that a lock is counted in. Names of locks have ids in them, and a time series for each
 * would bury Prometheus: ids become `*`, and there are never more groups than a fixed number.
 */
import { globMatcher } from '../../domain/glob.ts';
import type { Text } from '../../domain/text.ts';

/** Where locks are counted for which no group is left. */
export const otherGroup = 'other';
const maxGroups = 100;
const maxChars = 120;

/** Numbers, hashes and UUIDs: what tells one lock of a kind from the next. */
const id = /^(?:\d+|[0-9a-f]{8,}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|.*\d{4,}.*)$/i;

export class LockGroups {
  readonly #named: readonly { readonly glob: string; readonly fits: (name: Text) => boolean }[];
  readonly #found = new Set<string>();

  /** @param globs groups of the user's own: the first that fits names the group */
  constructor(globs: readonly string[]) {
    this.#named = globs.map((glob) => ({ glob, fits: globMatcher([glob], 'exact') }));
  }

  /** Never an owner token, and of bounded number and length. */
  of(lock: Text): string {
    const named = this.#named.find(({ fits }) => fits(lock));
    if (named !== undefined) return named.glob;
    const group = withoutIds(lock);
    if (this.#found.has(group)) return group;
    if (this.#found.size >= maxGroups) return otherGroup;
    this.#found.add(group);
    return group;
  }
}

/** `orders:42` → `orders:*`; `/locks/7f3a9c01/lock` → `/locks/*‍/lock`. */
function withoutIds(lock: string): string {
  const uuids = lock.replace(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/gi, '*');
  const parts = uuids.split(/([:/.{}|#@ _-])/);
  const group = parts.map((part) => (id.test(part) ? '*' : part)).join('');
  return group.length > maxChars ? `${group.slice(0, maxChars - 1)}*` : group;
}
