/** Checks of what may throw locks away or refuse them: memory, eviction, neighbours. */
import { countWord } from '../../../domain/amount.ts';
import { formatDuration } from '../../../domain/duration.ts';
import { valueOf } from '../../../domain/known.ts';
import type { Threshold } from '../../../domain/audit/profile.ts';
import { limit } from '../../../audit/check.ts';
import { sampleReads } from '../../../audit/locks.ts';
import { either, judgeBy, reading, whole } from '../../../audit/readings.ts';
import { info, setting } from './readings.ts';
import type { RedisCheck } from './facts.ts';

const maxUsed: Threshold = {
  name: 'maxUsed',
  unit: 'share',
  value: 0.85,
  about: 'share of the memory above which acquiring is about to fail',
};

export const evictionPolicy: RedisCheck = {
  id: 'R04',
  title: 'eviction of locks',
  severity: 'high',
  reads: ['CONFIG GET maxmemory, maxmemory-policy (or INFO)'],
  why: 'a full server with an eviction policy deletes keys, locks among them; volatile-* picks just those with a TTL',
  fix: 'give locks an instance of their own with maxmemory-policy noeviction',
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
  why: 'a server without memory refuses to take locks (OOM), and renewals that write',
  fix: 'raise maxmemory or move other data away; `MEMORY STATS` shows what takes it',
  thresholds: [maxUsed],
  judge: (facts, limits) => {
    const max = whole(info(facts, 'maxmemory'));
    const unlimited = max.answer.kind !== 'unknown' && max.answer.value === '0';
    const room = unlimited ? whole(info(facts, 'total_system_memory')) : max;
    const fullShare = limit(limits, maxUsed);
    const wanted = `at most ${Math.round(fullShare * 100)} %`;
    const name = unlimited ? 'the machine; a limit of its container is not seen' : 'maxmemory';
    const readings = [
      whole(info(facts, 'used_memory')),
      room,
      // What the system has given it: fragments and copies of a rewrite are in no maxmemory.
      info(facts, 'used_memory_rss', '0'),
      ...(unlimited ? [] : [info(facts, 'total_system_memory', '0')]),
    ];
    return judgeBy(readings, (values) => {
      const [used = 0, all = 0, resident = 0, machine = all] = values.map(Number);
      const residentShare = machine === 0 ? 0 : resident / machine;
      if (used / all <= fullShare && residentShare > fullShare) {
        const found = `${Math.round(residentShare * 100)} % of the machine with fragments and rewrites`;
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
  why: 'a lock may have been among the keys that the server threw away',
  fix: 'noeviction on an instance of its own; CONFIG RESETSTAT then starts the count again',
  judge: (facts) =>
    judgeBy(
      [whole(info(facts, 'evicted_keys')), whole(info(facts, 'uptime_in_seconds'))],
      ([evicted = '', uptimeS = '']) => ({
        ok: evicted === '0',
        found: `${evicted} evicted since its start ${formatDuration(Number(uptimeS) * 1000)} ago, or CONFIG RESETSTAT`,
        wanted: 'none',
      }),
    ),
};

const maxOthers: Threshold = {
  name: 'maxOthers',
  unit: 'count',
  value: 1000,
  about: 'keys beside the locks of an instance that are none, and belong to none',
};

export const sharedInstance: RedisCheck = {
  id: 'R22',
  title: 'other data beside locks',
  severity: 'med',
  reads: ['INFO keyspace', sampleReads],
  why: 'other data shares memory, eviction policy, FLUSHALL and the one thread with the locks, in another numbered database too',
  fix: 'move the other data to an instance of its own, not to another database number',
  thresholds: [maxOthers],
  judge: ({ server, locks: sample }, limits) => {
    const { locks = [], others = 0 } = valueOf(sample) ?? {};
    const crowded = locks.length > 0 && others > limit(limits, maxOthers);
    const databases = reading('INFO keyspace', server.info, usedDatabases);
    const listed = reading(
      'fencepost ls',
      sample,
      () => `locks ${locks.length}, other keys ${others}`,
    );
    const wanted = 'locks alone, in one database';
    if (crowded) {
      const found = `${countWord(others)} other keys beside ${locks.length} locks`;
      return judgeBy([listed], () => ({ ok: false, found, wanted }));
    }
    return judgeBy([databases, listed], ([used = '']) => ({
      ok: !used.includes(' '),
      found: used === '' ? 'no keys' : `keys in ${used}`,
      wanted,
    }));
  },
};

/** `db0 db3`. */
function usedDatabases(info: ReadonlyMap<string, string>): string {
  return [...info.keys()].filter((field) => /^db\d+$/.test(field)).join(' ');
}
