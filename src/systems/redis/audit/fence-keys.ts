/** Checks that fencing counters are durable. A counter that rolls back reissues old tokens. */
import type { Weights } from '../../../locks/model/audit/audit-report.ts';
import { partial, valueOf } from '../../../base/domain/known.ts';
import type { AuditFacts } from '../../../locks/audit/check.ts';
import { isFromTest } from '../../../locks/audit/tested-locks.ts';
import { nothingToCheck, sampleReads } from '../../../locks/audit/locks.ts';
import { either, judgeBy, reading } from '../../../locks/audit/readings.ts';
import { info, setting } from './readings.ts';
import { countersOf, type RedisCheck, type RedisFacts } from './facts.ts';

/** A fence counter shows that its locks rely on fencing, so a hazard fails without a profile. */
const weights: Weights = { efficiency: 'low', undeclared: 'high' };

export const lastingFences: RedisCheck = {
  id: 'R18',
  title: 'fencing counter durability',
  severity: 'high',
  reads: [
    sampleReads,
    'PTTL of at most 100 counters',
    'CONFIG GET maxmemory, maxmemory-policy, appendonly, appendfsync',
    'INFO connected_slaves',
  ],
  why: 'a counter that expires, is evicted or is rolled back issues old fencing tokens again',
  fix: 'remove TTLs from counters, and set noeviction and appendfsync always; to survive a failover, keep the counter in the resource’s database',
  weights,
  judge: (facts) => {
    const fenceKeys = withTestedCounters(facts);
    if (fenceKeys.kind === 'known' && fenceKeys.value.length === 0) {
      return nothingToCheck(facts.locks, 'no lock has a fencing counter: see R17');
    }
    const keys = reading('PTTL', fenceKeys, (all) => {
      const [first, ...more] = all.filter(({ ttlMs }) => ttlMs !== undefined);
      if (first === undefined) return 'no TTL';
      return `${first.key}${more.length === 0 ? '' : ` and ${more.length} more`} with a TTL`;
    });
    const readings = [
      keys,
      either(setting(facts, 'maxmemory-policy'), info(facts, 'maxmemory_policy')),
      either(setting(facts, 'maxmemory'), info(facts, 'maxmemory')),
      either(setting(facts, 'appendonly'), info(facts, 'aof_enabled')),
      setting(facts, 'appendfsync'),
      info(facts, 'connected_slaves'),
    ];
    const wanted = 'durable counters';
    const hazards = hazardsOf(readings.map(({ answer }) => valueOf(answer)));
    if (hazards.length === 0) {
      return judgeBy(readings, () => ({
        ok: true,
        found: 'no TTL, not evictable, and written to disk immediately',
        wanted,
      }));
    }
    // One definite hazard fails the check, even if other settings could not be read.
    const available = readings.filter(({ answer }) => answer.kind !== 'unknown');
    return judgeBy(available, () => ({ ok: false, found: hazards.join('; '), wanted }));
  },
};

/** The counter of a lock that only a test saw may not be on this server yet. The settings apply to it all the same. */
function withTestedCounters({ server, locks }: AuditFacts<RedisFacts>): RedisFacts['fenceKeys'] {
  const { fenceKeys } = server;
  const [counter] = countersOf((valueOf(locks)?.locks ?? []).filter(isFromTest));
  if (counter === undefined || valueOf(fenceKeys)?.length !== 0) return fenceKeys;
  return partial(
    [],
    `${counter} was not read on this server`,
    'audit again after the program has run there',
  );
}

/** Unread values are undefined and imply no hazard. Returns none if the counters are unknown. */
function hazardsOf(values: readonly (string | undefined)[]): readonly string[] {
  const [ttl, policy = '', memory = '0', aof = '', fsync = 'always', replicas = '0'] = values;
  if (ttl === undefined) return [];
  return [
    ttl === 'no TTL' ? '' : ttl,
    memory !== '0' && policy.startsWith('allkeys') ? `may be evicted (${policy})` : '',
    restartFault(aof, fsync),
    replicas === '0' ? '' : 'may be rolled back by a failover (replication is asynchronous)',
  ].filter((hazard) => hazard !== '');
}

function restartFault(appendOnly: string, fsync: string): string {
  if (['no', '0'].includes(appendOnly)) return 'lost on restart (no append-only file)';
  return fsync === 'always' ? '' : `may be rolled back by a restart (appendfsync ${fsync})`;
}
