/** Checks that the servers of a Redlock form a valid quorum. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { groupBy } from '../../../base/domain/group-by.ts';
import { valueOf } from '../../../base/domain/known.ts';
import { infoField, infoNumber } from '../client/info.ts';
import type { RedisNode, RedlockCheck } from './group-facts.ts';
import type { Text } from '../../../base/domain/text.ts';
import { judgeLocks, sampleReads } from '../../../locks/audit/locks.ts';
import {
  failIf,
  judgeReadings,
  judgeBy,
  judgeTogether,
  reading,
  type Reading,
} from '../../../locks/audit/readings.ts';

export const majority: RedlockCheck = {
  id: 'K01',
  title: 'number of servers',
  severity: 'high',
  reads: ['the target'],
  why: 'fewer than three servers tolerate no failure, and an even number adds no tolerance',
  fix: 'use three or five servers, in the target and in every client',
  judge: ({ server: { nodes } }) => ({
    state: nodes.length >= 3 && nodes.length % 2 === 1 ? 'pass' : 'fail',
    found: `${nodes.length} servers`,
    wanted: '3 or 5',
    evidence: [{ command: 'the target', value: nodes.map(({ endpoint }) => endpoint).join(', ') }],
  }),
};

function infoOfEach(nodes: readonly RedisNode[], field: string): readonly Reading[] {
  return nodes.map(({ endpoint, facts }) => ({
    command: `INFO ${field} of ${endpoint}`,
    answer: facts.kind === 'unknown' ? facts : infoField(facts.value.info, field),
  }));
}

export const independent: RedlockCheck = {
  id: 'K02',
  title: 'server independence',
  severity: 'high',
  reads: ['INFO run_id, role of every server'],
  why: 'a server that is listed twice, or together with its replica, votes twice',
  fix: 'list each server once, and list no replicas',
  judge: ({ server: { nodes } }) =>
    judgeTogether([...infoOfEach(nodes, 'run_id'), ...infoOfEach(nodes, 'role')], [], {
      fault: () => {
        const replicas = nodes.filter(
          ({ facts }) =>
            facts.kind !== 'unknown' && valueOf(facts.value.info)?.get('role') === 'slave',
        ).length;
        if (replicas > 0)
          return `${replicas} of them ${replicas === 1 ? 'is a replica' : 'are replicas'}`;
        return oneServer(nodes);
      },
      sound: () => `${nodes.length} independent primaries`,
      wanted: 'independent servers',
    }),
};

/** Describes two addresses that reach the same server, if there are any. */
function oneServer(nodes: readonly RedisNode[]): string | undefined {
  const seen = new Map<Text, string>();
  for (const { endpoint, facts } of nodes) {
    const info = facts.kind === 'unknown' ? undefined : valueOf(facts.value.info);
    const runId = info?.get('run_id');
    if (runId === undefined) continue;
    const before = seen.get(runId);
    if (before !== undefined) return `${before} and ${endpoint} are the same server`;
    seen.set(runId, endpoint);
  }
  return undefined;
}

export const spread: RedlockCheck = {
  id: 'K03',
  title: 'servers on several machines',
  severity: 'med',
  reads: ['the hosts in the target; zones are not checked'],
  why: 'when a majority shares a machine, one failure ends every lock',
  fix: 'run only a minority of the servers on any one machine or in any one zone',
  judge: ({ server: { nodes } }) => {
    const hosts = groupBy(nodes, ({ endpoint }) => endpoint.replace(/:\d+$/, ''));
    const [host = '', here = []] = [...hosts].sort(([, a], [, b]) => b.length - a.length)[0] ?? [];
    return {
      state: here.length > nodes.length / 2 ? 'fail' : 'pass',
      found: `${here.length} of ${nodes.length} on ${host}`,
      wanted: 'a minority on each machine',
      evidence: [
        { command: 'the target', value: nodes.map(({ endpoint }) => endpoint).join(', ') },
      ],
    };
  },
};

export const remembered: RedlockCheck = {
  id: 'K04',
  title: 'restarts within a lease',
  severity: 'high',
  reads: [
    'INFO uptime_in_seconds',
    'CONFIG GET appendonly, appendfsync',
    'the lease of --lease or the profile',
    sampleReads,
  ],
  why: 'a server that restarts without its locks can grant them a second time',
  fix: 'set appendfsync always, or delay restarts by the longest lease',
  judge: ({ server: { nodes }, locks }, { leaseMs }) => {
    const ttls = (valueOf(locks)?.locks ?? []).map(({ lease }) =>
      lease.kind === 'ttl' ? lease.ttlMs : 0,
    );
    const longestMs = Math.max(leaseMs, ...ttls);
    const readings = nodes.map(({ endpoint, facts }): Reading => {
      const command = `INFO uptime_in_seconds, CONFIG GET appendfsync of ${endpoint}`;
      if (facts.kind === 'unknown') return { command, answer: facts };
      const { info, settings } = facts.value;
      const [aof, fsync] = [settings.get('appendonly'), settings.get('appendfsync')];
      const durable =
        aof !== undefined &&
        fsync !== undefined &&
        valueOf(aof) === 'yes' &&
        valueOf(fsync) === 'always';
      const uptime = infoNumber(info, 'uptime_in_seconds');
      if (uptime.kind === 'unknown') return { command, answer: uptime };
      const uptimeS = uptime.value;
      const text = `${endpoint} up for ${uptimeS} s${durable ? ', appendfsync always' : ''}`;
      return reading(command, info, () => failIf(!durable && uptimeS * 1000 < longestMs, text));
    });
    return judgeReadings(
      readings,
      `up for ${formatDuration(longestMs)}, the longest lease, or appendfsync always`,
    );
  },
};

export const wholeLocks: RedlockCheck = {
  id: 'K05',
  title: 'locks on a majority',
  severity: 'med',
  reads: [sampleReads],
  why: 'a lock on a minority of servers, or with several owners, was left by an incomplete acquire',
  fix: 'inspect each server with `fencepost show NAME`; make clients release on all servers after a failed acquire',
  judge: ({ locks }) =>
    judgeLocks(locks, 'one owner on a majority', ({ state }) =>
      state === 'partial' ? 'on a minority only' : state === 'split' ? 'several owners' : undefined,
    ),
};

/** Redlock's drift allowance: 1% of the lease plus 2 ms. */
function allowedDriftMs(leaseMs: number): number {
  return leaseMs / 100 + 2;
}

export const clocksTogether: RedlockCheck = {
  id: 'K06',
  title: 'server clocks',
  severity: 'high',
  reads: ['TIME of every server, 20 times within a second'],
  why: 'the server with the fastest clock expires the lock first, and correcting a large offset makes a clock jump',
  fix: 'use one time source for all servers, and slew the clocks instead of stepping them',
  judge: ({ server: { nodes } }, { leaseMs }) => {
    const clocks = nodes.map(({ endpoint, facts }): Reading => {
      const command = `TIME of ${endpoint}`;
      if (facts.kind === 'unknown') return { command, answer: facts };
      return reading(command, facts.value.clock, ({ offsetMs }) => `${offsetMs} ms`);
    });
    const offsetsMs = nodes.flatMap(({ facts }) =>
      facts.kind === 'unknown' ? [] : (valueOf(facts.value.clock)?.offsetMs ?? []),
    );
    const spreadMs = Math.max(...offsetsMs) - Math.min(...offsetsMs);
    return judgeBy(clocks, () => ({
      ok: spreadMs <= allowedDriftMs(leaseMs),
      found: `${spreadMs} ms apart`,
      wanted: `at most ${Math.round(allowedDriftMs(leaseMs))} ms, the drift allowance of a ${formatDuration(leaseMs)} lease`,
    }));
  },
};
