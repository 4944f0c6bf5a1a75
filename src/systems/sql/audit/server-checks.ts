/** Checks of sessions, poolers and replication. */
import { limit, type Check } from '../../../locks/audit/check.ts';
import { judgeBy, notApplicable, reading, judgeFact } from '../../../locks/audit/readings.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { known, unknown, valueOf } from '../../../base/domain/known.ts';
import type { SqlFacts } from './facts.ts';

const maxWait: Threshold = {
  name: 'maxWait',
  unit: 'duration',
  value: 600_000,
  about: 'longest wait for a lock',
};
const maxIdle: Threshold = {
  name: 'maxIdle',
  unit: 'duration',
  value: 3_600_000,
  about: 'longest time until a dead session ends',
};

export const pooledLocks: Check<SqlFacts> = {
  id: 'Q04',
  title: 'session locks through a pooler',
  severity: 'high',
  reads: ['the session ID of this connection', 'the session locks'],
  why: 'with transaction pooling, a session lock stays on a shared session, and the next client acquires it too',
  fix: 'take session locks over a direct connection, or use transaction-level locks; audit the URL that the application uses',
  judge({ server, locks }) {
    const stranded = valueOf(locks)?.locks.find(({ notes }) =>
      notes.some(({ code }) => code === 'stranded-in-pool'),
    );
    const route = server.pooled
      ? unknown(
          'this URL connects through a connection pooler, and fencepost cannot read its pooling mode',
          'check that it uses session pooling, or that no client takes session locks through it',
        )
      : known('this URL is a direct connection');
    const finding =
      stranded === undefined ? route : known(`a pooled session holds ${stranded.ref.name}`);
    return judgeFact('session ID', finding, (found) => ({
      ok: stranded === undefined,
      found,
      wanted: 'no session lock on a shared session',
    }));
  },
};

export const oldWaiters: Check<SqlFacts> = {
  id: 'Q05',
  title: 'waiters that hold back vacuum',
  severity: 'high',
  reads: ['pg_locks', 'pg_stat_activity'],
  thresholds: [maxWait],
  why: 'a session that waits for a lock keeps its snapshot, so vacuum cannot remove dead rows',
  fix: 'find the blocker with `fencepost ls --stuck`, and set lock_timeout or use pg_try_advisory_lock',
  judge({ server: { oldestWaiterMs } }, limits) {
    if (oldestWaiterMs === undefined) return notApplicable('this database has no vacuum');
    const maxMs = limit(limits, maxWait);
    return judgeFact('pg_stat_activity', oldestWaiterMs, (ms) => ({
      ok: ms <= maxMs,
      found:
        ms === 0 ? 'no waiters' : `the oldest waiter's transaction began ${formatDuration(ms)} ago`,
      wanted: `at most ${formatDuration(maxMs)}`,
    }));
  },
};

export const deadSessions: Check<SqlFacts> = {
  id: 'Q07',
  title: 'timeouts of dead sessions',
  severity: 'med',
  reads: ['the timeout settings of this session'],
  thresholds: [maxIdle],
  why: 'if a host dies, its sessions keep their locks until a timeout ends them',
  fix: 'set each listed timeout to a value above zero and within the limit',
  judge({ server: { timeoutsMs } }, limits) {
    const maxMs = limit(limits, maxIdle);
    return judgeFact('settings', timeoutsMs, (settings) => ({
      ok: Object.values(settings).every((ms) => ms > 0 && ms <= maxMs),
      found: Object.entries(settings)
        .map(([name, ms]) => `${name} is ${ms === 0 ? 'off' : formatDuration(ms)}`)
        .join(', '),
      wanted: `at most ${formatDuration(maxMs)}`,
    }));
  },
};

export const replication: Check<SqlFacts> = {
  id: 'Q08',
  title: 'replication of lease rows',
  severity: 'high',
  reads: ['the replication settings and connections'],
  why: 'a failover to an asynchronous replica can lose a grant, so a second owner acquires the lease',
  fix: 'use synchronous replication, or check the fencing token in the same database as the lease',
  judge: ({ server }) =>
    judgeBy([reading('replication', server.replication, String)], ([mode = '']) =>
      mode === 'none'
        ? notApplicable('no replica is connected')
        : {
            ok: mode === 'synchronous',
            found: `${mode} replication`,
            wanted: 'synchronous replication',
          },
    ),
};
