/** Checks of whether locks survive a failover or a restart. */
import { formatDuration } from '../../../base/domain/duration.ts';
import type { Weights } from '../../../locks/model/audit/audit-report.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { limit, type Limits } from '../../../locks/audit/check.ts';
import { either, judgeBy, notApplicable, whole } from '../../../locks/audit/readings.ts';
import { info, setting } from './readings.ts';
import type { RedisCheck } from './facts.ts';

const maxLag: Threshold = {
  name: 'maxLag',
  unit: 'duration',
  value: 10_000,
  about: 'maximum value of min-replicas-max-lag',
};

/**
 * The severity of a lost lock depends on its purpose: a wasted query, a restarted task or a corrupt
 * order.
 */
export const lostLock: Weights = { efficiency: 'low', 'long-task': 'med' };

export const replicasToWrite: RedisCheck = {
  id: 'R10',
  title: 'replicas required to write',
  severity: 'high',
  reads: ['INFO connected_slaves', 'CONFIG GET min-replicas-to-write, min-replicas-max-lag'],
  why: 'a partitioned primary keeps granting locks that the promoted replica does not have',
  fix: `set min-replicas-to-write to 1 or more, and min-replicas-max-lag to ${maxLag.value / 1000} or less; that only shortens the window, so also take fencing tokens from the database (fenceSource: sql-column)`,
  thresholds: [maxLag],
  weights: lostLock,
  judge: (facts, limits) =>
    judgeBy(
      [
        whole(setting(facts, 'min-replicas-to-write')),
        whole(setting(facts, 'min-replicas-max-lag')),
        whole(info(facts, 'connected_slaves')),
      ],
      ([needed = '', lagS = '', connected = '']) =>
        needed === '0' && connected === '0' && facts.server.isStandby !== true
          ? notApplicable('no replica is connected or required; check whether that is intended')
          : judgeWindow(
              { needed: Number(needed), lagS: Number(lagS), connected: Number(connected) },
              limits,
            ),
    ),
};

/** The settings limit how long an isolated primary grants locks. Every lock of that window is still lost. */
function judgeWindow(
  { needed, lagS, connected }: Readonly<Record<'needed' | 'lagS' | 'connected', number>>,
  limits: Limits,
): { readonly ok: boolean; readonly found: string; readonly wanted: string } {
  const found = `min-replicas-to-write ${needed}, max-lag ${lagS} s, ${connected} connected`;
  const wanted = `1 or more replicas, and a lag of at most ${formatDuration(limit(limits, maxLag))}`;
  const isBounded = needed >= 1 && lagS >= 1 && lagS * 1000 <= limit(limits, maxLag);
  if (!isBounded || connected === 0) return { ok: isBounded, found, wanted };
  const { groups = [] } = limits;
  return {
    ok:
      groups.length > 0 &&
      groups.every(
        ({ purpose, fenceSource }) => purpose === 'efficiency' || fenceSource === 'sql-column',
      ),
    found: `${found}; for ${lagS} s, an isolated primary still grants locks that a failover loses`,
    wanted: 'fencing tokens from the database, or locks that serve only efficiency',
  };
}

export const persistence: RedisCheck = {
  id: 'R11',
  title: 'persistence',
  severity: 'high',
  reads: ['CONFIG GET appendonly, appendfsync (or INFO aof_enabled)'],
  why: 'a server that restarts before it has persisted a lock can grant that lock twice',
  fix: 'set appendonly yes and appendfsync always, or delay restarts by the longest lease',
  weights: lostLock,
  judge: (facts) => {
    const enabled = either(setting(facts, 'appendonly'), info(facts, 'aof_enabled'));
    const off = { ok: false, found: 'no append-only file', wanted: 'appendfsync always' };
    if (enabled.answer.kind !== 'unknown' && ['no', '0'].includes(enabled.answer.value)) {
      return judgeBy([enabled], () => off);
    }
    return judgeBy([enabled, setting(facts, 'appendfsync')], ([, fsync = '']) => ({
      ok: fsync === 'always',
      found: `appendfsync ${fsync}`,
      wanted: 'always',
    }));
  },
};
