/** Checks of session timeouts and causes of early session expiry. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import type { ZooKeeperFacts, ZooKeeperCheck } from './facts.ts';
import { leaseSource, limit, type Limits } from '../../../locks/audit/check.ts';
import { nothingToCheck } from '../../../locks/audit/locks.ts';
import {
  failIf,
  judgeReadings,
  judgeBy,
  reading,
  whole,
  type Description,
  type Reading,
} from '../../../locks/audit/readings.ts';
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
      return nothingToCheck(locks, 'no session holds a lock at this moment');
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
      ...settings(server, 'minSessionTimeout').map((one) => bound(one, 'min', leaseMs)),
      ...settings(server, 'maxSessionTimeout').map((one) => bound(one, 'max', leaseMs)),
    ];
    return judgeReadings(
      bounds,
      `bounds around ${formatDuration(leaseMs)} (${leaseSource(limits)})`,
    );
  },
};

function bound(setting: Reading, side: 'min' | 'max', requestedMs: number): Reading {
  const { command, answer } = whole(setting);
  return reading(command, answer, (value) => {
    const boundMs = Number(value);
    return failIf(
      side === 'min' ? requestedMs < boundMs : requestedMs > boundMs,
      `${side} ${boundMs} ms`,
      `a requested session timeout of ${formatDuration(requestedMs)} becomes ${formatDuration(boundMs)}`,
    );
  });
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
    const waits = numbers(server, 'max_latency', (ms) =>
      failIf(
        ms > maxMs,
        `at most ${ms} ms`,
        `the slowest request since the member started, or since \`srst\`, took ${formatDuration(ms)}`,
      ),
    );
    const queue = server.members.map(({ member, outstanding }) =>
      reading(`mntr outstanding_requests of ${member}`, outstanding, (count) =>
        failIf(count > maxOutstanding, `${count} waiting`, `${count} requests wait`),
      ),
    );
    return judgeReadings(
      [...waits, ...queue],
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
  judge: ({ server }, limits) => {
    const maxPercent = limit(limits, maxUsed) * 100;
    const files = server.members.map((one) => filesOf({ ...server, members: [one] }, maxPercent));
    return judgeReadings(
      [...files, connectionsOf(server, maxPercent)],
      `at most ${Math.round(maxPercent)} % of each limit`,
    );
  },
};

function filesOf(server: ZooKeeperFacts, maxPercent: number): Reading {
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
    ([files, all]) => usage(Number(files), Number(all), 'open files', maxPercent),
  );
}

function connectionsOf(server: ZooKeeperFacts, maxPercent: number): Reading {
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
    return usage(count, max, `connections from ${from}`, maxPercent);
  });
}

function usage(used: number, total: number, unit: string, maxPercent: number): Description {
  const percent = Math.round((used / Math.max(1, total)) * 100);
  return failIf(percent > maxPercent, `${percent} % of ${total} ${unit}`);
}
