/**
 * Groups locks to limit Prometheus label cardinality. IDs in lock names become `*`, and the number
 * of groups is capped.
 */
import { globMatcher } from '../../base/domain/glob.ts';
import type { Text } from '../../base/domain/text.ts';

/** The group used once the limit is reached. */
export const otherGroup = 'other';
const maxGroups = 100;
const maxChars = 120;

/** Numbers, hashes and UUIDs, which distinguish locks of the same kind. */
const id = /^(?:\d+|[0-9a-f]{8,}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|.*\d{4,}.*)$/i;

export class LockGroups {
  readonly #named: readonly { readonly glob: string; readonly fits: (name: Text) => boolean }[];
  readonly #found = new Set<string>();

  /** @param globs user-defined groups; the first matching glob is the group name */
  constructor(globs: readonly string[]) {
    this.#named = globs.map((glob) => ({ glob, fits: globMatcher([glob], 'exact') }));
  }

  /**
   * Returns the lock's group. Groups are bounded in number and length, and never an owner token.
   */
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
export function withoutIds(lock: string): string {
  const uuids = lock.replace(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/gi, '*');
  const parts = uuids.split(/([:/.{}|#@ _-])/);
  const group = parts.map((part) => (id.test(part) ? '*' : part)).join('');
  return group.length > maxChars ? `${group.slice(0, maxChars - 1)}*` : group;
}
