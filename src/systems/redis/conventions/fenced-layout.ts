/**
 * Key and field names of fencepost's fenced Redis lock. The keys share a hash tag so that one
 * script can access all three.
 *
 * - `fencepost:{NAME}:lock`: the grant, a hash with a TTL (see `fencedFields`)
 * - `fencepost:{NAME}:fence`: the highest token issued, an integer that is never removed
 * - `fencepost:{NAME}:history`: a capped stream of grants, releases and forced releases
 *
 * The acquire script increments the counter and writes the token to the record and the stream. A
 * retry with the same owner token returns the same grant.
 */

export interface FencedKeys {
  readonly lock: string;
  readonly fence: string;
  readonly history: string;
}

const prefix = 'fencepost:{';
const suffixes = { lock: '}:lock', fence: '}:fence', history: '}:history' } as const;

/** Lock record fields. `grantedAt` is server time in epoch ms. `leaseMs` is the requested lease. */
export const fencedFields = {
  owner: 'owner',
  fence: 'fence',
  grantedAt: 'grantedAt',
  leaseMs: 'leaseMs',
} as const;

/** Fields of one stream entry. `at`: epoch ms by the server's TIME. */
export const fencedEntryFields = {
  type: 'type',
  owner: 'owner',
  fence: 'fence',
  at: 'at',
} as const;

/** Values of an entry's `type`. Renewals are not recorded. An expiry leaves no entry. */
export const fencedEntryTypes = {
  grant: 'grant',
  release: 'release',
  forceRelease: 'force-release',
} as const;

/** The stream is trimmed to about this many entries (`XADD … MAXLEN ~`). */
export const fencedHistoryLength = 1000;

/**
 * Keys of the lock NAME. Names that are empty or begin with `}` share no cluster slot, because
 * their hash tag is empty.
 */
export function fencedKeys(name: string): FencedKeys {
  return {
    lock: `${prefix}${name}${suffixes.lock}`,
    fence: `${prefix}${name}${suffixes.fence}`,
    history: `${prefix}${name}${suffixes.history}`,
  };
}

/** Returns the lock name and the key's role, or undefined for an unrelated key. */
export function parseFencedKey(
  key: string,
): { readonly name: string; readonly part: keyof FencedKeys } | undefined {
  if (!key.startsWith(prefix)) return undefined;
  for (const part of ['lock', 'fence', 'history'] as const) {
    const suffix = suffixes[part];
    if (key.endsWith(suffix) && key.length > prefix.length + suffix.length) {
      return { name: key.slice(prefix.length, -suffix.length), part };
    }
  }
  return undefined;
}
