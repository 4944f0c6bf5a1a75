/** Checks of memory, eviction and unrelated data, which can evict locks or block acquires. */
import { countWord } from '../../../base/domain/amount.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { limit } from '../../../locks/audit/check.ts';
import { sampleReads } from '../../../locks/audit/locks.ts';
import { either, judgeBy, reading, whole } from '../../../locks/audit/readings.ts';
import { info, setting } from './readings.ts';
import type { RedisCheck } from './facts.ts';

const maxUsed: Threshold = {
  name: 'maxUsed',
  unit: 'share',
  value: 0.85,
  about: 'maximum share of memory in use',
};

export const evictionPolicy: RedisCheck = {
  id: 'R04',
  title: 'eviction of locks',
  severity: 'high',
  reads: ['CONFIG GET maxmemory, maxmemory-policy (or INFO)'],
  why: 'a full server evicts keys, including locks; volatile-* policies select exactly the keys that have a TTL',
  fix: 'store locks on a dedicated instance with maxmemory-policy noeviction',
  judge: (facts) =>
    judgeBy(
      [
        either(setting(facts, 'maxmemory-policy'), info(facts, 'maxmemory_policy')),
        either(setting(facts, 'maxmemory'), info(facts, 'maxmemory')),
      ],
      ([policy = '', limit = '']) => ({
        ok: policy === 'noeviction' || limit === '0',
        found: limit === '0' ? 'maxmemory 0: nothing is evicted' : `maxmemory-policy ${policy}`,
        wanted: 'noeviction',
      }),
    ),
};

export const memoryHeadroom: RedisCheck = {
  id: 'R05',
  title: 'memory headroom',
  severity: 'med',
  reads: ['INFO used_memory, used_memory_rss, maxmemory, total_system_memory'],
  why: 'a server that is out of memory rejects acquires and some renewals',
  fix: 'raise maxmemory or move other data; `MEMORY STATS` shows the usage',
  thresholds: [maxUsed],
  judge: (facts, limits) => {
    const max = whole(info(facts, 'maxmemory'));
    const unlimited = max.answer.kind !== 'unknown' && max.answer.value === '0';
    const room = unlimited ? whole(info(facts, 'total_system_memory')) : max;
    const fullShare = limit(limits, maxUsed);
    const wanted = `at most ${Math.round(fullShare * 100)} %`;
    const name = unlimited ? 'system memory; container limits are not visible' : 'maxmemory';
    const readings = [
      whole(info(facts, 'used_memory')),
      room,
      // RSS includes fragmentation and rewrite copies, which maxmemory does not count.
      info(facts, 'used_memory_rss', '0'),
      ...(unlimited ? [] : [info(facts, 'total_system_memory', '0')]),
    ];
    return judgeBy(readings, (values) => {
      const [used = 0, all = 0, resident = 0, machine = all] = values.map(Number);
      const residentShare = machine === 0 ? 0 : resident / machine;
      if (used / all <= fullShare && residentShare > fullShare) {
        const found = `${Math.round(residentShare * 100)} % of system memory, including fragmentation and rewrites`;
        return { ok: false, found, wanted };
      }
      const found = `${Math.round((used / all) * 100)} % of ${name}`;
      return { ok: used / all <= fullShare, found, wanted };
    });
  },
};

export const evictedKeys: RedisCheck = {
  id: 'R06',
  title: 'evicted keys',
  severity: 'high',
  reads: ['INFO evicted_keys, uptime_in_seconds'],
  why: 'the evicted keys may have included a lock',
  fix: 'use noeviction on a dedicated instance, then reset the count with CONFIG RESETSTAT',
  judge(facts) {
    const uptimeS = valueOf(whole(info(facts, 'uptime_in_seconds')).answer);
    const ago = uptimeS === undefined ? '' : ` ${formatDuration(Number(uptimeS) * 1000)} ago`;
    return judgeBy([whole(info(facts, 'evicted_keys'))], ([evicted = '']) => ({
      ok: evicted === '0',
      found: `${evicted} keys evicted since the server started${ago}, or since CONFIG RESETSTAT`,
      wanted: 'none',
    }));
  },
};

const maxOthers: Threshold = {
  name: 'maxOthers',
  unit: 'count',
  value: 1000,
  about: 'maximum number of keys that are unrelated to locks',
};

export const sharedInstance: RedisCheck = {
  id: 'R22',
  title: 'other data on the server',
  severity: 'med',
  reads: ['INFO keyspace', sampleReads],
  why: 'other data shares memory, the eviction policy, FLUSHALL and the server thread with the locks, even in another database',
  fix: 'move the other data to a separate instance, not to another database number',
  thresholds: [maxOthers],
  judge: ({ server, locks: sample }, limits) => {
    const { locks = [], others = 0 } = valueOf(sample) ?? {};
    const crowded = locks.length > 0 && others > limit(limits, maxOthers);
    const databases = reading('INFO keyspace', server.databases, (names) => names.join(' '));
    const listed = reading(
      'fencepost ls',
      sample,
      () => `locks ${locks.length}, other keys ${others}`,
    );
    const wanted = 'only locks, in one database';
    if (crowded) {
      const found = `${countWord(others)} other keys and ${locks.length} locks`;
      return judgeBy([listed], () => ({ ok: false, found, wanted }));
    }
    return judgeBy([databases, listed], ([used = '']) => ({
      ok: !used.includes(' '),
      found: used === '' ? 'no keys' : `keys in ${used}`,
      wanted,
    }));
  },
};
