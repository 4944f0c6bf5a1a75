/**
 * Maps readable resource names to lock names on the server. Many services hash the name to keep
 * keys short. `{name}` is the readable name. `{sha256}`, `{sha1}` and `{md5}` are its hex digests,
 * and `{sha256:32}` is the first 32 digits.
 */
import { createHash } from 'node:crypto';
import { globMatcher, escapeRegExp } from '../../base/domain/glob.ts';
import { parseText } from '../../base/domain/text.ts';

/** A glob over resource names and the template of their lock names. */
export interface LockNames {
  readonly resources: string;
  readonly lock: string;
}

const digits = { sha256: 64, sha1: 40, md5: 32 } as const;
type Digest = keyof typeof digits;
const placeholder = /\{(name|sha256|sha1|md5)(?::([1-9]\d?))?\}/g;

/** Returns why the mapping is invalid, or undefined. */
export function problemOf({ resources, lock }: LockNames): string | undefined {
  if (/[{}]/.test(lock.replace(placeholder, '')))
    return `"${lock}" contains an unknown placeholder`;
  const many = /[*?[]/.test(resources);
  return many && lock.search(placeholder) < 0
    ? `the lock name "${lock}" has no placeholder, so all resources that match "${resources}" would share one lock`
    : undefined;
}

/**
 * Returns the lock name from the first matching glob. Returns undefined if none matches or
 * `resource` is already a lock name.
 */
export function lockOfResource(resource: string, names: readonly LockNames[]): string | undefined {
  if (names.some(({ lock }) => madeBy(lock).test(resource))) return undefined;
  const found = names.find(({ resources }) =>
    globMatcher([resources], 'exact')(parseText(resource)),
  );
  return found?.lock.replace(placeholder, (_all, kind: 'name' | Digest, length?: string) => {
    if (kind === 'name') return resource;
    const hex = createHash(kind).update(resource).digest('hex');
    return length === undefined ? hex : hex.slice(0, Number(length));
  });
}

/** Matches every name that the template can produce. */
function madeBy(template: string): RegExp {
  let pattern = '';
  let end = 0;
  for (const found of template.matchAll(placeholder)) {
    const [all, kind = '', length] = found;
    const hex = kind in digits ? digits[kind as Digest] : undefined;
    pattern += escapeRegExp(template.slice(end, found.index));
    pattern += hex === undefined ? '.+' : `[0-9a-f]{${Math.min(hex, Number(length ?? hex))}}`;
    end = found.index + all.length;
  }
  return new RegExp(`^${pattern}${escapeRegExp(template.slice(end))}$`, 'su');
}
