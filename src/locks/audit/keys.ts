/** Checks the names and scope of the sampled locks, for `audit --keys`. */
import { formatDuration } from '../../base/domain/duration.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { Threshold } from '../model/audit/profile.ts';
import { waiterCount } from '../model/diagnosis.ts';
import { limit, type Check } from './check.ts';
import { judgeLocks, sampleReads } from './locks.ts';

/** Generic words that do not identify a resource. */
const bare = /^(?:locks?|mutex(?:es)?|leases?|leaders?|fencepost)$/i;

/** Returns the identifying parts of a name: `order:42:lock` has two. */
function partsOf(name: string): readonly string[] {
  return name.split(/[:/.|{}#]+/).filter((part) => part !== '' && !bare.test(part));
}

const scoped: Check = {
  id: 'N01',
  enabledBy: 'keys',
  title: 'lock names include a type and an ID',
  severity: 'low',
  reads: [sampleReads],
  why: "a name without a tenant or type can collide with another team's lock, and does not identify the resource",
  fix: 'use TENANT:TYPE:ID, such as eu:order:42, so that the name matches the protected resource',
  judge: ({ locks }) =>
    judgeLocks(locks, 'at least a type and an ID', ({ ref }) =>
      partsOf(ref.name).length < 2 ? 'the name has only one part' : undefined,
    ),
};

const maxLength: Threshold = {
  name: 'maxLength',
  unit: 'count',
  value: 128,
  about: 'maximum length of a lock name',
};
/** Signs of user input: whitespace, binary data, email addresses, markup and URLs. */
const typed = /\s|\\x[0-9a-f]{2}|[^@\s]+@[^@\s]+\.[a-z]|["<>[\]]|:\/\//i;

const boundedNames: Check = {
  id: 'N02',
  enabledBy: 'keys',
  title: 'lock names contain no user input',
  severity: 'med',
  reads: [sampleReads],
  why: 'user input creates unlimited lock names, and two spellings of one resource get two locks',
  fix: 'name locks by internal IDs; hash external input and limit its length',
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
  about: 'maximum waiters for a lock without an ID in its name',
};

const fineLocks: Check = {
  id: 'N05',
  enabledBy: 'keys',
  title: 'lock granularity',
  severity: 'med',
  reads: [sampleReads],
  why: 'one lock for all resources makes unrelated requests wait for each other',
  fix: 'add the resource ID to the name, or use a work queue if all requests must be serialized',
  thresholds: [maxWaiters],
  judge: ({ locks }, limits) => {
    const max = limit(limits, maxWaiters);
    return judgeLocks(
      locks,
      `at most ${max} waiters for a lock without an ID in its name`,
      (lock) => {
        const waiting = waiterCount(lock);
        return waiting > max && !/\d/.test(lock.ref.name)
          ? `${waiting} waiters, and no ID in the name`
          : undefined;
      },
    );
  },
};

const maxLeases: Threshold = {
  name: 'maxLeasesHeld',
  unit: 'count',
  value: 10,
  about: 'maximum hold time, in leases',
};

const holdsInLease: Check = {
  id: 'N06',
  enabledBy: 'keys',
  title: 'hold time versus lease',
  severity: 'low',
  reads: [sampleReads],
  why: 'a lock that is held much longer than its lease depends on renewals, so one pause can lose it during the work',
  fix: 'choose a lease that covers the usual hold time; for long tasks, use checkpoints and a fencing token',
  thresholds: [maxLeases],
  judge: ({ locks }, limits) => {
    const max = limit(limits, maxLeases);
    const all = valueOf(locks)?.locks ?? [];
    if (all.length > 0 && all.every(({ heldForMs }) => heldForMs.kind === 'unknown')) {
      return {
        state: 'unknown',
        reason: 'none of the sampled locks stores its acquisition time',
        remedy: 'measure hold times with `fencepost watch --record`',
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
