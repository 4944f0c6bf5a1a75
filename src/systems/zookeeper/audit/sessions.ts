/** Checks of session timeouts and causes of early session expiry. */
import { formatDuration } from '../../../domain/duration.ts';
import { valueOf } from '../../../domain/known.ts';
import type { Threshold } from '../../../domain/audit/profile.ts';
import type { ZooKeeperFacts, ZooKeeperCheck } from './facts.ts';
import { leaseSource, limit, type Limits } from '../../../audit/check.ts';
import { nothingSeen } from '../../../audit/locks.ts';
import {
  judgeBy,
  judgeEach,
  notApplicable,
  reading,
  whole,
  type Reading,
} from '../../../audit/readings.ts';
import { numbers, settings } from './readings.ts';

const longest: Threshold = {
  name: 'maxTimeout',
  unit: 'duration',
  value: 40_000,
  about: 'longest timeout of a session that holds a lock',
};
const fewestTicks: Threshold = {
  name: 'minTicks',
  unit: 'count',
  value: 2,
  about: 'shortest timeout of a session that holds a lock, in ticks of the server',
};

export const sessionLength: ZooKeeperCheck = {
  id: 'Z04',
  title: 'holder session timeouts',
  severity: 'med',
  reads: ['cons (or connections of the AdminServer)', 'conf tickTime'],
  why: 'a short session expires during a brief delay; a long session blocks all clients after a crash',
  fix: "set the client's session timeout to between 10 s and 40 s",
  thresholds: [fewestTicks, longest],
  judge: ({ server, locks }, limits) => {
    const [ticksWanted, longestMs] = [limit(limits, fewestTicks), limit(limits, longest)];
    if (valueOf(server.sessions)?.length === 0 && server.sessions.kind === 'known') {
      return nothingSeen(locks, notApplicable('no session holds a lock at this moment'));
    }
    const reported = reading('cons', server.sessions, (sessions) =>
      [...new Set(sessions.map(({ timeoutMs }) => timeoutMs))].join(', '),
    );
    const ticks = settings(server, 'tickTime').slice(0, 1).map(whole);
    return judgeBy([reported, ...ticks], ([timeouts = '', tickMs = '']) => {
      const shortestMs = ticksWanted * Number(tickMs);
      const all = timeouts.split(', ').map(Number);
      const bad = all.filter((ms) => ms < shortestMs || ms > longestMs);
      return {
        ok: bad.length === 0,
        found: `sessions of ${(bad.length > 0 ? bad : all).map(formatDuration).join(', ')}`,
        wanted: `${ticksWanted} ticks (${formatDuration(shortestMs)}) to ${formatDuration(longestMs)}`,
      };
    });
  },
};

export const clampedTimeouts: ZooKeeperCheck = {
  id: 'Z05',
  title: 'timeouts that the server grants',
  severity: 'med',
  reads: ['conf minSessionTimeout, maxSessionTimeout'],
  why: 'the server silently changes a requested timeout that is outside these limits',
  fix: "set minSessionTimeout and maxSessionTimeout to include your clients' timeout, and pass that timeout as --lease",
  judge: ({ server }, limits) => {
    const { leaseMs } = limits;
    const bounds = [
      ...settings(server, 'minSessionTimeout').map((one) => bound(one, 'min')),
      ...settings(server, 'maxSessionTimeout').map((one) => bound(one, 'max')),
    ];
    return judgeEach(
      bounds,
      (text) => {
        const ms = Number(/(\d+) ms/.exec(text)?.[1]);
        return (text.startsWith('min') ? leaseMs < ms : leaseMs > ms)
          ? `a requested session timeout of ${formatDuration(leaseMs)} becomes ${formatDuration(ms)}`
          : undefined;
      },
      `bounds around ${formatDuration(leaseMs)} (${leaseSource(limits)})`,
    );
  },
};

function bound(one: Reading, word: 'min' | 'max'): Reading {
  const checked = whole(one);
  return reading(checked.command, checked.answer, (ms) => `${word} ${ms} ms`);
}

/** A member that exceeds this in two polls is falling behind. */
const maxWaiting: Threshold = {
  name: 'maxWaiting',
  unit: 'count',
  value: 10,
  about: 'maximum outstanding requests',
};
const maxShare: Threshold = {
  name: 'maxLatency',
  unit: 'share',
  value: 1 / 3,
  about: 'maximum request latency, as a share of the shortest session timeout',
};

export const latency: ZooKeeperCheck = {
  id: 'Z06',
  title: 'latency and waiting requests',
  severity: 'high',
  reads: ['mntr max_latency, avg_latency', 'mntr outstanding_requests, read twice if it is high'],
  why: 'if heartbeats are delayed by a third of the timeout, sessions of healthy clients can expire',
  fix: 'check that member for a slow disk (Z13), garbage collection and swapping; `srst` resets the statistics',
  thresholds: [maxShare, maxWaiting],
  judge: ({ server }, limits) => {
    const maxMs = shortestMs(server, limits) * limit(limits, maxShare);
    const maxOutstanding = limit(limits, maxWaiting);
    const waits = numbers(server, 'max_latency', (ms) => `at most ${ms} ms`);
    const queue = server.members.map(({ member, outstanding }) =>
      reading(`mntr outstanding_requests of ${member}`, outstanding, (count) => `${count} waiting`),
    );
    return judgeEach(
      [...waits, ...queue],
      (text) => {
        const value = Number(/\d+/.exec(text)?.[0]);
        if (text.endsWith('waiting'))
          return value > maxOutstanding ? `${value} requests wait` : undefined;
        return value > maxMs
          ? `a request took ${formatDuration(value)} since the start of the member, or srst`
          : undefined;
      },
      `at most ${formatDuration(maxMs)}, ${Math.round(limit(limits, maxShare) * 100)} % of the shortest session, and ${maxOutstanding} waiting`,
    );
  },
};

function shortestMs({ sessions }: ZooKeeperFacts, { leaseMs }: Limits): number {
  const timeouts = (valueOf(sessions) ?? []).map(({ timeoutMs }) => timeoutMs);
  return Math.min(leaseMs, ...timeouts);
}

const maxUsed: Threshold = {
  name: 'maxUsed',
  unit: 'share',
  value: 0.8,
  about: 'maximum share of the connection and open-file limits in use',
};

export const connectionRoom: ZooKeeperCheck = {
  id: 'Z12',
  title: 'connection limits',
  severity: 'med',
  reads: [
    'cons',
    'conf maxClientCnxns',
    'mntr open_file_descriptor_count, max_file_descriptor_count',
  ],
  why: 'clients that cannot reconnect lose their sessions, and with them their locks',
  fix: 'raise maxClientCnxns (clients behind NAT share one limit) and the limit of open files',
  thresholds: [maxUsed],
  judge: ({ server }, limits) =>
    judgeEach(
      [
        ...server.members.map((one) => filesOf({ ...server, members: [one] })),
        connectionsOf(server),
      ],
      (text) =>
        Number(/^(\d+) %/.exec(text)?.[1] ?? 0) > limit(limits, maxUsed) * 100 ? text : undefined,
      `at most ${Math.round(limit(limits, maxUsed) * 100)} % of each limit`,
    ),
};

function filesOf(server: ZooKeeperFacts): Reading {
  const [open] = numbers(server, 'open_file_descriptor_count', String);
  const [max] = numbers(server, 'max_file_descriptor_count', String);
  const command = `mntr open_file_descriptor_count of ${server.members[0]?.member ?? '?'}`;
  if (open === undefined || max === undefined)
    return { command, answer: { kind: 'unknown', reason: 'no member' } };
  if (open.answer.kind === 'unknown') return open;
  if (max.answer.kind === 'unknown') return max;
  return reading(
    command,
    { kind: 'known', value: [open.answer.value, max.answer.value] as const },
    ([files, all]) => `${percent(Number(files), Number(all))} % of ${all} open files`,
  );
}

function connectionsOf(server: ZooKeeperFacts): Reading {
  const [limit] = settings(server, 'maxClientCnxns');
  if (limit === undefined || limit.answer.kind === 'unknown') {
    return (
      limit ?? { command: 'conf maxClientCnxns', answer: { kind: 'unknown', reason: 'no member' } }
    );
  }
  const max = Number(limit.answer.value);
  if (max === 0)
    return reading('conf maxClientCnxns', limit.answer, () => 'no limit of connections');
  return reading('cons', server.connections, (counts) => {
    const [from, count] = [...counts].sort(([, a], [, b]) => b - a)[0] ?? ['nobody', 0];
    return `${percent(count, max)} % of ${max} connections from ${from}`;
  });
}

function percent(part: number, all: number): number {
  return Math.round((part / Math.max(1, all)) * 100);
}
