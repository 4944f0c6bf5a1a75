/** Guards for cleaning up after dead holders and waiters. */
import type { Leftovers } from '../../../locks/model/lock.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { Guard, GuardInput } from '../guard.ts';
import { namedBefore } from './named-before.ts';

/** The server also compares each entry when it removes them. */
export function sameLeftovers({ identity }: Leftovers, { request }: GuardInput): Guard {
  const name = 'same-leftovers';
  return request.expect === undefined
    ? namedBefore(name, { what: 'the expired entries', token: identity.expect }, request)
    : {
        name,
        level: 'hard',
        state: 'ok',
        text: 'the expired entries have not changed since they were inspected',
      };
}

/** Only entries that have expired by the server's clock are removed. */
export function timesPassed({ removes }: Leftovers): Guard {
  const base = { name: 'times-passed', level: 'hard', state: 'ok' } as const;
  return removes.length === 0
    ? {
        ...base,
        text: 'there are no expired entries to remove; clean only notifies the blocked waiters',
      }
    : { ...base, text: `all ${removes.length} entries have expired by the server's clock` };
}

/** Cleaning never removes the current holder. */
export function holderKept({ detail }: GuardInput): Guard {
  const base = { name: 'holder-kept', level: 'info', state: 'ok' } as const;
  return (valueOf(detail.holders) ?? []).length === 0
    ? { ...base, text: 'the lock is free' }
    : { ...base, text: 'clean does not remove the current holder' };
}
