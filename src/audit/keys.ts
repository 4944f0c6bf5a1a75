/** Checks of how live locks are named and scoped, for `audit --keys`: over the same bounded sample. */
import { formatDuration } from '../domain/duration.ts';
import { valueOf } from '../domain/known.ts';
import type { LockSnapshot } from '../domain/lock/lock.ts';
import type { Threshold } from '../domain/audit/profile.ts';
import { limit, type Check, type RedisCheck } from './check.ts';
import { judgeLocks, nothingSeen, sampleReads } from './locks.ts';
import { notApplicable } from './readings.ts';

/** Words that say only that it is a lock. */
const bare = /^(?:locks?|mutex(?:es)?|leases?|leaders?|fencepost)$/i;

/** The parts of a name that mean something: `order:42:lock` has two. */
function partsOf(name: string): readonly string[] {
  return name.split(/[:/.|{}#]+/).filter((part) => part !== '' && !bare.test(part));
}

export const scoped: Check = {
  id: 'N01',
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

export const boundedNames: Check = {
  id: 'N02',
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

/** What decides over the slot of a key: its hash tag, or all of it. */
function tagOf(key: string): string {
  return /\{([^}]+)\}/.exec(key)?.[1] ?? key;
}

/** So few may share a tag by chance. */
const fewLocks = 10;

export const spreadTags: RedisCheck = {
  id: 'N03',
  title: 'hash tags that spread locks',
  severity: 'med',
  reads: [sampleReads],
  why: 'locks under one hash tag all lie in one slot: one node of the cluster serves them, and one loss takes them all',
  fix: 'put the id into the braces, {order:42}:lock, not what all have in common',
  judge: ({ locks }) => {
    const names = (valueOf(locks)?.locks ?? []).map(({ ref }) => ref.name);
    if (locks.kind !== 'unknown' && names.length < fewLocks) {
      return nothingSeen(locks, notApplicable(`fewer than ${fewLocks} locks`));
    }
    const tags = new Set(names.map(tagOf));
    const [tag = ''] = tags;
    return judgeLocks(locks, 'a tag for each', () =>
      tags.size === 1 ? `all in {${tag}}` : undefined,
    );
  },
};

export const tagsTogether: RedisCheck = {
  id: 'N04',
  title: 'lock and fence in one slot',
  severity: 'high',
  reads: [sampleReads],
  why: 'in a cluster keys of different slots cannot change in one step: a fence beside its lock is then no fence',
  fix: 'one hash tag for a lock and all that belongs to it: {order:42}:lock and {order:42}:fence',
  judge: ({ locks }) =>
    judgeLocks(locks, 'one hash tag for all keys of a lock', ({ ref, helpers }) => {
      const apart = helpers.find((key) => tagOf(key) !== tagOf(ref.name));
      return apart === undefined ? undefined : `${apart} has another hash tag`;
    }),
};

const maxWaiters: Threshold = {
  name: 'maxWaiters',
  unit: 'count',
  value: 10,
  about: 'waiters of a lock whose name has no id',
};

export const fineLocks: Check = {
  id: 'N05',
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

export const holdsInLease: Check = {
  id: 'N06',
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
