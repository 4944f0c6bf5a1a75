/** Checks of a Redis Cluster: its slots, its replicas, and locks that lie across slots. */
import type { ClusterLine, ClusterNodeFacts, ClusterCheck } from './group-facts.ts';
import { judgeLocks, sampleReads } from '../../../audit/locks.ts';
import { judgeEach, reading, type Reading } from '../../../audit/readings.ts';
import { setting } from './readings.ts';

export const allSlots: ClusterCheck = {
  id: 'C01',
  title: 'slots that are served',
  severity: 'high',
  reads: ['CLUSTER INFO of every primary'],
  why: 'locks in a slot that no node serves can be neither taken nor released',
  fix: 'bring the failed primary back, or `redis-cli --cluster fix HOST:PORT`',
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
  why: 'a lock whose fence or queue lies in another slot cannot change with it in one step',
  fix: 'put the common part of their names in braces: {order:42}:lock and {order:42}:fence',
  judge: ({ locks }) =>
    judgeLocks(
      locks,
      'one hash tag for a lock and what belongs to it',
      ({ notes }) => notes.find(({ code }) => code === 'split-slots')?.text.split(':')[0],
    ),
};

export const replicated: ClusterCheck = {
  id: 'C03',
  title: 'replicas of each primary',
  severity: 'med',
  reads: ['CLUSTER NODES of every primary'],
  why: 'when a primary without a replica goes, its slots go, and the locks in them',
  fix: 'add a replica: `redis-cli --cluster add-node NEW HOST:PORT --cluster-slave`',
  judge: ({ server }) =>
    judgeEach(
      server.nodes.map((node) =>
        lines(node, (all, own) => `${node.endpoint} has ${living(all, own)}`),
      ),
      (text) => (text.endsWith(' has 0') ? text.replace(/ has 0$/, ' has no replica') : undefined),
      'a replica for each',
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
  words: (all: readonly ClusterLine[], own: ClusterLine | undefined) => string,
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
  why: 'a node that is cut off goes on telling who holds a lock that others have taken over',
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
  title: 'slots at rest',
  severity: 'low',
  reads: ['CLUSTER NODES of every primary'],
  why: 'while a slot moves, its locks are asked for at two nodes, and scripts on several keys are refused',
  fix: 'wait until the move has ended; one that was broken off: `redis-cli --cluster fix HOST:PORT`',
  judge: ({ server }) =>
    judgeEach(
      server.nodes.map((node) =>
        lines(node, (_, own) =>
          own?.moving.length === 0
            ? 'at rest'
            : `${node.endpoint}: ${(own?.moving ?? []).length} slots on the move`,
        ),
      ),
      (text) => (text === 'at rest' ? undefined : text),
      'no slot on the move',
    ),
};
