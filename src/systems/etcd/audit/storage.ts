/** Checks of what keeps the writes of locks waiting, or refuses them: disk, quota, alarms. */
import type { Threshold } from '../../../domain/audit/profile.ts';
import { limit } from '../../../audit/check.ts';
import { judgeBy, judgeEach, reading } from '../../../audit/readings.ts';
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

export const diskLatency: EtcdCheck = {
  id: 'E04',
  title: 'speed of the disk',
  severity: 'high',
  reads: disks.map(({ name }) => `/metrics ${name}`),
  why: 'every grant and every new leader waits for the disk; behind a slow one keepalives come late',
  fix: 'a disk of its own, of SSD class; `etcdctl check perf` measures, on a quiet cluster only',
  thresholds: disks.map(({ max }) => max),
  judge: ({ server }, limits) => {
    const [fsyncMs, commitMs] = disks.map(({ max }) => limit(limits, max));
    const wanted = `p99 of wal fsync at most ${fsyncMs} ms, of backend commit ${commitMs} ms`;
    const readings = disks.flatMap(({ name, words }) =>
      metrics(server, name, (values) => {
        const p99Ms = percentile99Ms(values, name);
        return p99Ms === undefined ? undefined : `${words} ${p99Ms} ms`;
      }),
    );
    return judgeEach(
      readings,
      (text) => {
        const ms = parseFloat(/[\d.]+ ms$/.exec(text)?.[0] ?? '');
        const disk = disks.find(({ words }) => text.startsWith(words));
        return disk !== undefined && ms > limit(limits, disk.max)
          ? `p99 of ${text} since the start of the member`
          : undefined;
      },
      wanted,
    );
  },
};

/** Interpolated within its bucket, as Prometheus does; undefined before the first observation. */
function percentile99Ms(values: ReadonlyMap<string, number>, name: string): number | undefined {
  const total = values.get(`${name}_count`) ?? 0;
  if (total === 0) return undefined;
  const rank = total * 0.99;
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
  // Beyond the last bound: at least that.
  return Math.round(below * 1000);
}

const maxUsed: Threshold = {
  name: 'maxUsed',
  unit: 'share',
  value: 0.8,
  about: 'share of the quota that the database fills',
};
const quotaName = 'etcd_server_quota_backend_bytes';

export const databaseSize: EtcdCheck = {
  id: 'E05',
  title: 'size of the database',
  severity: 'high',
  reads: ['endpoint status of every member', `/metrics ${quotaName}`],
  why: 'at its quota the cluster raises NOSPACE and refuses every write: no lock is taken or renewed',
  fix: 'compact, then `etcdctl defrag` one member after the other; or raise --quota-backend-bytes',
  thresholds: [maxUsed],
  judge: ({ server }, limits) =>
    judgeEach(
      metrics(server, quotaName, (values, { status }) => {
        const quota = values.get(quotaName);
        if (quota === undefined || quota <= 0 || status.kind === 'unknown') return undefined;
        const percent = Math.round((status.value.dbSizeBytes / quota) * 100);
        return `${percent} % of ${Math.round(quota / 1024 / 1024)} MiB`;
      }),
      (text) => (parseFloat(text) > limit(limits, maxUsed) * 100 ? text : undefined),
      `at most ${Math.round(limit(limits, maxUsed) * 100)} %`,
    ),
};

export const alarms: EtcdCheck = {
  id: 'E06',
  title: 'alarms',
  severity: 'crit',
  reads: ['alarm list'],
  why: 'an alarm means a database that is full or corrupt: writes are refused, or reads are wrong',
  fix: 'NOSPACE: compact, defrag, `etcdctl alarm disarm`. CORRUPT: replace that member from the others',
  judge: ({ server }) =>
    judgeBy(
      [reading('alarm list', server.alarms, (names) => names.join(', ') || 'none')],
      ([found = '']) => ({ ok: found === 'none', found, wanted: 'none' }),
    ),
};

const maxBehind: Threshold = {
  name: 'maxBehind',
  unit: 'count',
  value: 1000,
  about: 'entries that a member has not applied yet',
};

export const applyLag: EtcdCheck = {
  id: 'E13',
  title: 'entries that wait to be applied',
  severity: 'med',
  reads: ['endpoint status of every member'],
  why: 'a member that applies slowly answers about locks late, and the leader slows everybody',
  fix: 'less load on that member: big ranges, many watchers; a faster disk (E04)',
  thresholds: [maxBehind],
  judge: ({ server }, limits) =>
    judgeEach(
      statuses(server, ({ behind }) => `${behind} entries behind`),
      (text) => (parseInt(text, 10) > limit(limits, maxBehind) ? text : undefined),
      `at most ${limit(limits, maxBehind)}`,
    ),
};

export const keptHistory: EtcdCheck = {
  id: 'E15',
  title: 'kept history',
  severity: 'low',
  reads: ['/metrics etcd_debugging_mvcc_compact_revision, etcd_debugging_mvcc_current_revision'],
  why: 'who held a lock before can be told only as far back as the last compaction',
  fix: 'a longer --auto-compaction-retention, or keep a recording: fencepost watch --record FILE',
  judge: ({ server }) => {
    const name = 'etcd_debugging_mvcc_compact_revision';
    const readings = metrics(server, name, (values) => {
      const [from, to] = [name, 'etcd_debugging_mvcc_current_revision'].map((one) =>
        values.get(one),
      );
      return from === undefined || to === undefined ? undefined : `${from} to ${to}`;
    });
    return judgeBy(readings.slice(0, 1), ([text = '']) => {
      const [from = 0, to = 0] = text.split(' to ').map(Number);
      const wanted = 'revisions from before now';
      if (from <= 0) return { ok: true, found: 'never compacted', wanted };
      if (from >= to) return { ok: false, found: `compacted up to now, revision ${to}`, wanted };
      return {
        state: 'unknown',
        reason: `revisions ${text} are kept; etcd does not tell how long ago they were`,
        remedy: 'compare --auto-compaction-retention with how far back you want to look',
        evidence: [{ command: readings[0]?.command ?? name, value: text }],
      };
    });
  },
};
