/** Checks of a Redis Cluster: slots, replicas, and locks that span slots. */
import type { ClusterLine, ClusterNodeFacts, ClusterCheck } from './group-facts.ts';
import { judgeLocks, sampleReads } from '../../../locks/audit/locks.ts';
import {
  failIf,
  judgeReadings,
  judgeEach,
  reading,
  type Description,
  type Reading,
} from '../../../locks/audit/readings.ts';
import { setting } from './readings.ts';

export const allSlots: ClusterCheck = {
  id: 'C01',
  title: 'slot coverage',
  severity: 'high',
  reads: ['CLUSTER INFO of every primary'],
  why: 'locks in a slot that no node serves can be neither taken nor released',
  fix: 'restart the failed primary, or run `redis-cli --cluster fix HOST:PORT`',
  judge: ({ server }) =>
    judgeEach(
      server.nodes.map(({ endpoint, info }) =>
        reading(
          `CLUSTER INFO of ${endpoint}`,
          info,
          (fields) =>
            `cluster_state ${fields.get('cluster_state') ?? '?'}, ${fields.get('cluster_slots_ok') ?? '?'} of 16384 slots`,
        ),
      ),
      (text) => (text === 'cluster_state ok, 16384 of 16384 slots' ? undefined : text),
      'cluster_state ok, all slots',
    ),
};

export const oneSlot: ClusterCheck = {
  id: 'C02',
  title: 'keys of a lock in one slot',
  severity: 'high',
  reads: [sampleReads],
  why: 'a lock cannot be updated atomically with a counter or queue in another slot',
  fix: 'put the common part of the key names in braces: {order:42}:lock and {order:42}:fence',
  judge: ({ locks }) =>
    judgeLocks(
      locks,
      'one hash tag for a lock and its auxiliary keys',
      ({ notes }) => notes.find(({ code }) => code === 'split-slots')?.text.split(':')[0],
    ),
};

export const replicated: ClusterCheck = {
  id: 'C03',
  title: 'replicas of each primary',
  severity: 'med',
  reads: ['CLUSTER NODES of every primary'],
  why: 'if a primary without a replica fails, the locks in its slots are unavailable',
  fix: 'add a replica: `redis-cli --cluster add-node NEW HOST:PORT --cluster-slave`',
  judge: ({ server }) =>
    judgeReadings(
      server.nodes.map((node) =>
        lines(node, (all, own) => {
          const replicas = living(all, own);
          return failIf(
            replicas === 0,
            `${node.endpoint} has ${replicas}`,
            `${node.endpoint} has no replica`,
          );
        }),
      ),
      'a replica for each primary',
    ),
};

function living(all: readonly ClusterLine[], own: ClusterLine | undefined): number {
  return all.filter(
    ({ replicaOf, flags }) =>
      replicaOf === own?.id && !flags.some((flag) => flag.startsWith('fail')),
  ).length;
}

function lines(
  { endpoint, lines: reported }: ClusterNodeFacts,
  words: (all: readonly ClusterLine[], own: ClusterLine | undefined) => Description,
): Reading {
  return reading(`CLUSTER NODES of ${endpoint}`, reported, (all) =>
    words(
      all,
      all.find(({ flags }) => flags.includes('myself')),
    ),
  );
}

export const noReadsWhenDown: ClusterCheck = {
  id: 'C04',
  title: 'reads while the cluster is down',
  severity: 'med',
  reads: ['CONFIG GET cluster-allow-reads-when-down, cluster-require-full-coverage'],
  why: 'a partitioned node keeps reporting a holder that has been replaced',
  fix: 'CONFIG SET cluster-allow-reads-when-down no (the default)',
  judge: ({ server, locks }) =>
    judgeEach(
      nodeSettings({ server, locks }, 'cluster-allow-reads-when-down'),
      (value) => (value === 'yes' ? 'cluster-allow-reads-when-down yes' : undefined),
      'no',
    ),
};

function nodeSettings(
  { server, locks }: Parameters<ClusterCheck['judge']>[0],
  name: Parameters<typeof setting>[1],
): readonly Reading[] {
  return server.nodes.map(({ endpoint, facts }) => {
    const command = `CONFIG GET ${name} of ${endpoint}`;
    if (facts.kind === 'unknown') return { command, answer: facts };
    return { command, answer: setting({ server: facts.value, locks }, name).answer };
  });
}

export const restingSlots: ClusterCheck = {
  id: 'C05',
  title: 'slot migrations',
  severity: 'low',
  reads: ['CLUSTER NODES of every primary'],
  why: "during a migration, a slot's keys are on two nodes, and multi-key scripts are refused",
  fix: 'wait for the migration to finish; if it was interrupted, run `redis-cli --cluster fix HOST:PORT`',
  judge: ({ server }) =>
    judgeEach(
      server.nodes.map((node) =>
        lines(node, (_, own) =>
          own?.moving.length === 0
            ? 'none'
            : `${node.endpoint}: ${(own?.moving ?? []).length} slots migrating`,
        ),
      ),
      (text) => (text === 'none' ? undefined : text),
      'no migrating slots',
    ),
};
