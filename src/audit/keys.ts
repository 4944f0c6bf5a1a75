/** Checks of how live locks are named and scoped, for `audit --keys`: over the same bounded sample. */
import { formatDuration } from '../domain/duration.ts';
import { valueOf } from '../domain/known.ts';
import type { LockSnapshot } from '../domain/lock/lock.ts';
import type { Threshold } from '../domain/audit/profile.ts';
import { limit, type Check } from './check.ts';
import { judgeLocks, sampleReads } from './locks.ts';

/** Words that say only that it is a lock. */
const bare = /^(?:locks?|mutex(?:es)?|leases?|leaders?|fencepost)$/i;

/** The parts of a name that mean something: `order:42:lock` has two. */
function partsOf(name: string): readonly string[] {
  return name.split(/[:/.|{}#]+/).filter((part) => part !== '' && !bare.test(part));
}

const scoped: Check = {
  id: 'N01',
  enabledBy: 'keys',
  title: 'names with type and id',
  severity: 'low',
  reads: [sampleReads],
  why: 'a name without tenant or type collides with what another team calls alike, and tells nobody what it protects',
  fix: 'TENANT:TYPE:ID, as in eu:order:42; the key is exactly the scope of what is protected',
  judge: ({ locks }) =>
    judgeLocks(locks, 'a type and an id at least', ({ ref }) =>
      partsOf(ref.name).length < 2 ? 'one part only' : undefined,
    ),
};

const maxLength: Threshold = {
  name: 'maxLength',
  unit: 'count',
  value: 128,
  about: 'characters of the name of a lock',
};
/** Blanks, bytes that are no text, addresses, documents, whole URLs. */
const typed = /\s|\\x[0-9a-f]{2}|[^@\s]+@[^@\s]+\.[a-z]|["<>[\]]|:\/\//i;

const boundedNames: Check = {
  id: 'N02',
  enabledBy: 'keys',
  title: 'names without user input',
  severity: 'med',
  reads: [sampleReads],
  why: 'what a user types makes names of any length and number, and two spellings of one thing are two locks',
  fix: 'name locks by ids of your own; hash what comes from outside, and bound its length',
  thresholds: [maxLength],
  judge: ({ locks }, limits) => {
    const max = limit(limits, maxLength);
    return judgeLocks(locks, `ids of at most ${max} characters`, ({ ref: { name } }) => {
      if (name.length > max) return `${name.length} characters`;
      return typed.test(name) ? 'looks like user input' : undefined;
    });
  },
};

const maxWaiters: Threshold = {
  name: 'maxWaiters',
  unit: 'count',
  value: 10,
  about: 'waiters of a lock whose name has no id',
};

const fineLocks: Check = {
  id: 'N05',
  enabledBy: 'keys',
  title: 'one lock for each thing',
  severity: 'med',
  reads: [sampleReads],
  why: 'a lock for all orders makes those wait that have nothing to do with one another',
  fix: 'take the id into the name; or, where all must pass one gate, a queue with workers',
  thresholds: [maxWaiters],
  judge: ({ locks }, limits) => {
    const max = limit(limits, maxWaiters);
    return judgeLocks(locks, `at most ${max} waiters at a lock without an id`, (lock) => {
      const waiting = waitersOf(lock);
      return waiting > max && !/\d/.test(lock.ref.name)
        ? `${waiting} wait, and it has no id`
        : undefined;
    });
  },
};

function waitersOf({ waiters }: LockSnapshot): number {
  if (waiters.kind === 'exact') return waiters.list.length;
  return waiters.kind === 'count' ? waiters.count : 0;
}

const maxLeases: Threshold = {
  name: 'maxLeasesHeld',
  unit: 'count',
  value: 10,
  about: 'leases that one hold lasts, renewed',
};

const holdsInLease: Check = {
  id: 'N06',
  enabledBy: 'keys',
  title: 'leases against holds',
  severity: 'low',
  reads: [sampleReads],
  why: 'a hold of many leases lives by its renewals alone: the first pause ends it in the middle of the work',
  fix: 'a lease as long as most holds take; for long tasks checkpoints, and a fence that the resource checks',
  thresholds: [maxLeases],
  judge: ({ locks }, limits) => {
    const max = limit(limits, maxLeases);
    const all = valueOf(locks)?.locks ?? [];
    if (all.length > 0 && all.every(({ heldForMs }) => heldForMs.kind === 'unknown')) {
      return {
        state: 'unknown',
        reason: 'no record says since when it is held',
        remedy:
          'write the time of the grant into the value, or keep a recording: `fencepost watch --record`',
        evidence: [],
      };
    }
    return judgeLocks(locks, `at most ${max} leases`, ({ heldForMs, lease }) => {
      const [held, granted] = [
        valueOf(heldForMs),
        lease.kind === 'ttl' ? valueOf(lease.grantedMs) : undefined,
      ];
      return held !== undefined && granted !== undefined && held > max * granted
        ? `held for ${formatDuration(held)} on a lease of ${formatDuration(granted)}`
        : undefined;
    });
  },
};

export const keyChecks: readonly Check[] = [scoped, boundedNames, fineLocks, holdsInLease];
