/** Checks of conditions that delay or block lock writes: disk latency, quota and alarms. */
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { unknown, valueOf } from '../../../base/domain/known.ts';
import { limit } from '../../../locks/audit/check.ts';
import { failIf, judgeReadings, judgeBy, judgeFact } from '../../../locks/audit/readings.ts';
import { metrics, statuses } from './readings.ts';
import type { EtcdCheck } from './facts.ts';

const disks = [
  {
    name: 'etcd_disk_wal_fsync_duration_seconds',
    words: 'wal fsync',
    max: { name: 'maxFsync', unit: 'duration', value: 10, about: 'p99 of wal fsync' },
  },
  {
    name: 'etcd_disk_backend_commit_duration_seconds',
    words: 'backend commit',
    max: { name: 'maxCommit', unit: 'duration', value: 25, about: 'p99 of backend commit' },
  },
] as const satisfies readonly { name: string; words: string; max: Threshold }[];

/** After 300 fast samples, the p99 is below the limit with 95 % confidence. */
const minSamples: Threshold = {
  name: 'minSamples',
  unit: 'count',
  value: 300,
  about: 'samples that a p99 requires',
};

export const diskLatency: EtcdCheck = {
  id: 'E04',
  title: 'disk latency',
  severity: 'high',
  reads: disks.map(({ name }) => `/metrics ${name}`),
  why: 'grants and elections wait for the disk, and a slow disk delays keepalives',
  fix: 'use a dedicated SSD; measure it with `etcdctl check perf` on an idle cluster only',
  thresholds: [...disks.map(({ max }) => max), minSamples],
  judge: ({ server }, limits) => {
    const [fsyncMs, commitMs] = disks.map(({ max }) => limit(limits, max));
    const wanted = `p99 of wal fsync at most ${fsyncMs} ms, of backend commit ${commitMs} ms`;
    const required = limit(limits, minSamples);
    const readings = disks.flatMap(({ name, words, max }) =>
      metrics(server, name, (values) => {
        const total = values.get(`${name}_count`);
        if (total === undefined) return undefined;
        // Missing samples count as fast, so that a young member fails only if its disk is clearly slow.
        const rank = total - 0.01 * Math.max(total, required);
        const p99Ms = rank > 0 ? latencyMsAt(rank, values, name) : undefined;
        const isSlow = p99Ms !== undefined && p99Ms > limit(limits, max);
        if (p99Ms === undefined || (total < required && !isSlow)) {
          return unknown(
            `a member has fewer than ${required} samples of ${words}, too few for a p99`,
            'repeat the audit after the cluster has served more writes, or pass --allow-unknown E04',
          );
        }
        const text = `${words} ${p99Ms} ms`;
        return failIf(isSlow, text, `p99 of ${text} since the start of the member`);
      }),
    );
    return judgeReadings(readings, wanted);
  },
};

/** The latency of the sample with this rank, interpolated within its bucket, as Prometheus does. */
function latencyMsAt(rank: number, values: ReadonlyMap<string, number>, name: string): number {
  let [below, belowCount] = [0, 0];
  for (const [key, count] of values) {
    if (!key.startsWith(`${name}_bucket{le="`)) continue;
    const bound = Number(key.slice(`${name}_bucket{le="`.length, -2));
    if (!Number.isFinite(bound)) continue;
    if (count >= rank) {
      const share = (rank - belowCount) / Math.max(1, count - belowCount);
      return Math.round((below + (bound - below) * share) * 10_000) / 10;
    }
    [below, belowCount] = [bound, count];
  }
  // The percentile is above the last finite bucket, so return that lower bound.
  return Math.round(below * 1000);
}

const maxUsed: Threshold = {
  name: 'maxUsed',
  unit: 'share',
  value: 0.8,
  about: 'maximum share of the quota in use',
};
const quotaName = 'etcd_server_quota_backend_bytes';

export const databaseSize: EtcdCheck = {
  id: 'E05',
  title: 'database size',
  severity: 'high',
  reads: ['endpoint status of every member', `/metrics ${quotaName}`],
  why: 'at its quota the cluster raises NOSPACE and refuses every write: no lock is taken or renewed',
  fix: 'compact, then `etcdctl defrag` one member after the other; or raise --quota-backend-bytes',
  thresholds: [maxUsed],
  judge: ({ server }, limits) =>
    judgeReadings(
      metrics(server, quotaName, (values, { status }) => {
        const quota = values.get(quotaName);
        if (quota === undefined || quota <= 0 || status.kind === 'unknown') return undefined;
        const percent = Math.round((status.value.dbSizeBytes / quota) * 100);
        return failIf(
          percent > limit(limits, maxUsed) * 100,
          `${percent} % of ${Math.round(quota / 1024 / 1024)} MiB`,
        );
      }),
      `at most ${Math.round(limit(limits, maxUsed) * 100)} %`,
    ),
};

export const alarms: EtcdCheck = {
  id: 'E06',
  title: 'alarms',
  severity: 'crit',
  reads: ['alarm list'],
  why: 'an alarm means that the database is full or corrupt: writes fail, or reads are wrong',
  fix: 'NOSPACE: compact, defrag, `etcdctl alarm disarm`. CORRUPT: replace that member from the others',
  judge: ({ server }) =>
    judgeFact('alarm list', server.alarms, (names) => ({
      ok: names.length === 0,
      found: names.join(', ') || 'none',
      wanted: 'none',
    })),
};

const maxBehind: Threshold = {
  name: 'maxBehind',
  unit: 'count',
  value: 1000,
  about: 'entries that a member has not applied yet',
};

export const applyLag: EtcdCheck = {
  id: 'E13',
  title: 'unapplied entries',
  severity: 'med',
  reads: ['endpoint status of every member'],
  why: 'a member that applies entries slowly delays lock requests; a slow leader delays all clients',
  fix: 'reduce large range reads and watchers on that member, or use a faster disk (E04)',
  thresholds: [maxBehind],
  judge: ({ server }, limits) =>
    judgeReadings(
      statuses(server, ({ behind }) =>
        failIf(behind > limit(limits, maxBehind), `${behind} entries behind`),
      ),
      `at most ${limit(limits, maxBehind)}`,
    ),
};

export const keptHistory: EtcdCheck = {
  id: 'E15',
  title: 'retained history',
  severity: 'low',
  reads: ['/metrics etcd_debugging_mvcc_compact_revision, etcd_debugging_mvcc_current_revision'],
  why: 'lock history is available only since the last compaction',
  fix: 'increase --auto-compaction-retention, or record changes with fencepost watch --record FILE',
  judge: ({ server }) => {
    const name = 'etcd_debugging_mvcc_compact_revision';
    const first = server.members[0] && valueOf(server.members[0].metrics);
    const [from, to] = [first?.get(name), first?.get('etcd_debugging_mvcc_current_revision')];
    const readings = metrics(server, name, () =>
      from === undefined || to === undefined ? undefined : `${from} to ${to}`,
    );
    return judgeBy(readings.slice(0, 1), ([text = '']) => {
      const wanted = 'some retained history';
      if (Number(from) <= 0) return { ok: true, found: 'never compacted', wanted };
      if (Number(from) >= Number(to))
        return { ok: false, found: `compacted up to now, revision ${to}`, wanted };
      return {
        state: 'unknown',
        reason: `revisions ${text} are retained; etcd does not report their age`,
        remedy: 'check that --auto-compaction-retention covers the history that you need',
        evidence: [{ command: readings[0]?.command ?? name, value: text }],
      };
    });
  },
};
