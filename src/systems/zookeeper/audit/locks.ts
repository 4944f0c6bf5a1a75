/** Checks of lock nodes: lifetime, waiter watches, empty parents, owners and sequence numbers. */
import { valueOf } from '../../../base/domain/known.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import type { LockFolder, ZooKeeperCheck } from './facts.ts';
import { limit } from '../../../locks/audit/check.ts';
import { nothingToCheck, judgeLocks, sampleReads } from '../../../locks/audit/locks.ts';
import { judgeFact } from '../../../locks/audit/readings.ts';

export const ephemeralLocks: ZooKeeperCheck = {
  id: 'Z03',
  title: 'ephemeral lock nodes',
  severity: 'high',
  reads: [sampleReads],
  why: 'a persistent lock node remains when its client dies, so the lock is never freed',
  fix: 'create ephemeral lock nodes (kazoo: keep ephemeral=True); remove a stuck node with `fencepost release PATH`',
  judge: ({ locks }) =>
    judgeLocks(locks, 'an ephemeral node for every holder', ({ state }) =>
      state === 'no-ttl' ? 'held by a persistent node' : undefined,
    ),
};

export const strandedWaiters: ZooKeeperCheck = {
  id: 'Z07',
  title: 'waiter watches',
  severity: 'high',
  reads: [
    'wchp (or watches_by_path of the AdminServer), of at most 20 queues, twice within a second',
  ],
  why: 'a waiter without a watch is not notified of its turn, and blocks the waiters behind it',
  fix: 'find the client with `fencepost show PATH` and restart it; then check its library for a lost watch',
  judge: ({ server: { queues }, locks }) => {
    if (queues.kind === 'known' && queues.value.length === 0) {
      return nothingToCheck(locks, 'no waiters');
    }
    return judgeFact('wchp', queues, (all) => {
      const shown = all
        .filter(({ stranded }) => stranded.length > 0)
        .map(({ lock, stranded }) => `${lock} (${stranded.join(', ')})`)
        .join('; ');
      const found = shown === '' ? 'every waiter has a watch' : `without a watch: ${shown}`;
      return { ok: shown === '', shown, found, wanted: 'each waiter watches the one before it' };
    });
  },
};

const maxEmpty: Threshold = {
  name: 'maxEmpty',
  unit: 'count',
  value: 10_000,
  about: 'maximum empty lock parents under one node',
};

export const emptyParents: ZooKeeperCheck = {
  id: 'Z08',
  title: 'empty lock parents',
  severity: 'low',
  reads: [sampleReads, 'the number of children of the nodes above them'],
  why: 'unused lock parents accumulate and slow down every listing',
  fix: 'create parents as container nodes, as Curator does, and remove empty ones during low traffic',
  thresholds: [maxEmpty],
  judge: ({ server, locks }, limits) => {
    const allowedEmpty = limit(limits, maxEmpty);
    if (server.folders.kind !== 'unknown' && server.folders.value.length === 0) {
      return nothingToCheck(locks, 'no lock is inside a folder');
    }
    return judgeFact('children', server.folders, (folders) => ({
      ok: Math.max(0, ...folders.map(emptyOf)) <= allowedEmpty,
      found: folders.map(folderWords).join('; '),
      wanted: `at most ${allowedEmpty} empty`,
    }));
  },
};

/** Estimates the number of empty children from the sample. */
function emptyOf({ children, sampled, empty }: LockFolder): number {
  return Math.round((children * empty) / Math.max(1, sampled));
}

function folderWords(folder: LockFolder): string {
  const { path, children, sampled, empty } = folder;
  const part = `, about ${emptyOf(folder)} of them empty (${empty} of ${sampled} sampled)`;
  return `${path} has ${children} children${sampled === 0 ? '' : part}`;
}

export const ownerInData: ZooKeeperCheck = {
  id: 'Z10',
  title: 'identifiable holders',
  severity: 'low',
  reads: [sampleReads],
  why: 'if the node has no data, its holder can be identified only while the session is connected',
  fix: 'write host and application into the node (kazoo: identifier=, go-zookeeper: the data of the node)',
  judge: ({ locks }) =>
    judgeLocks(locks, 'data in the node of every holder', ({ holders }) =>
      (valueOf(holders) ?? []).some(({ owner, record }) => owner === record)
        ? 'an empty node'
        : undefined,
    ),
};

const maxSequence: Threshold = {
  name: 'maxSequence',
  unit: 'count',
  value: 2_000_000_000,
  about: 'sequence number of a contender',
};

export const sequenceRoom: ZooKeeperCheck = {
  id: 'Z14',
  title: 'sequence numbers',
  severity: 'med',
  reads: [sampleReads],
  why: 'past 2,147,483,647 sequence numbers turn negative, and libraries disagree about who is first',
  fix: 'switch to a new parent node while the lock is free; use the czxid as fencing token, not the sequence number',
  thresholds: [maxSequence],
  judge: ({ locks }, limits) =>
    judgeLocks(locks, `at most ${limit(limits, maxSequence)}`, ({ holders, notes }) => {
      if (notes.some(({ code }) => code === 'sequence-wrapped'))
        return 'the sequence number has overflowed';
      const sequences = (valueOf(holders) ?? []).map(({ record }) =>
        Number(/\d{10}$/.exec(record ?? '')?.[0] ?? 0),
      );
      const max = Math.max(0, ...sequences);
      return max > limit(limits, maxSequence) ? `sequence ${max}` : undefined;
    }),
};
