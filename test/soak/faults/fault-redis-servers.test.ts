import {
  createCrashPrimary,
  crashPrimary,
} from '../../../src/systems/redis/faults/crash-primary.ts';
import { createEvict, evict } from '../../../src/systems/redis/faults/evict.ts';
import { createFillMemory, fillMemory } from '../../../src/systems/redis/faults/fill-memory.ts';
import {
  createRestartEmpty,
  restartEmpty,
} from '../../../src/systems/redis/faults/restart-empty.ts';
import { failover } from '../../../src/systems/redis/faults/failover.ts';
import {
  createPauseWrites,
  pauseWrites,
} from '../../../src/systems/redis/faults/pause-writes.ts';
import { keepDataFault } from '../../../src/systems/redis/faults/keep-data.ts';
import {
  restartOlder,
  createRestartOlder,
} from '../../../src/systems/redis/faults/restart-older.ts';
import {
  createServerClockJump,
  serverClockJump,
} from '../../../src/systems/redis/faults/server-clock-jump.ts';
import { order } from '../../../src/systems/redis/faults/redis-servers.ts';
import { setMemory } from '../../../src/systems/redis/faults/one-redis.ts';
import { redisFenced } from '../../../src/systems/redis/protocols/fenced.ts';
import { startLabWithMovableClocks } from '../../helpers/lab.ts';
import { useLab } from '../../helpers/servers.ts';
import { redisPort } from '../../helpers/redis.ts';
import { describeLostPrimary } from '../../contract/scenario-run/faults/replication.ts';
import { describeServerFault } from '../../contract/scenario-run/faults/server-faults.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';

const lab = useLab({ system: 'redis' });
/** A separate lab, because the last fill-memory mutant leaves the server full. */
const filled = useLab({ system: 'redis' });
const impatientMs = 500;
const durable = useLab({ system: 'redis', options: { appendonly: 'yes', appendfsync: 'always' } });
const cluster = useLab({ system: 'redis-cluster' });
const nothing = (): Promise<void> => Promise.resolve();

describeServerFault(lab, redisFenced, {
  fault: restartEmpty,
  mutants: {
    'does nothing': createRestartEmpty(nothing),
    'only flushes the data': createRestartEmpty(async () => {
      await queryRedis(redisPort(lab), [['FLUSHALL']]);
    }),
  },
});

describeServerFault(durable, redisFenced, {
  fault: keepDataFault,
  minEvidence: 1,
  mutants: {},
});

describeServerFault(durable, redisFenced, {
  fault: restartOlder,
  options: { from: 'snapshot' },
  before: keepDataFault,
  mutants: { 'starts it again with all its data': createRestartOlder(() => 0) },
});

describeServerFault(cluster, redisFenced, {
  fault: failover,
  mutants: {},
});

describeServerFault(cluster, redisFenced, {
  fault: crashPrimary,
  minEvidence: 3,
  mutants: {
    'does nothing': createCrashPrimary({ kill: nothing }, impatientMs),
    'lets it hand over instead': createCrashPrimary({
      kill: ({ replicas }) => order(replicas[0], 'CLUSTER', 'FAILOVER'),
      bringBack: nothing,
    }),
    // Must be last: it leaves one Cluster node down.
    'never brings it back': createCrashPrimary({ bringBack: nothing }, 10_000),
  },
});

describeServerFault(lab, redisFenced, {
  fault: pauseWrites,
  options: { for: '1500ms' },
  mutants: {
    'does nothing': createPauseWrites(nothing),
    'lets go half-way': createPauseWrites(async (connection) => {
      await connection.send('CLIENT', 'PAUSE', '750', 'WRITE');
    }),
    'does not let go in time': createPauseWrites(async (connection) => {
      await connection.send('CLIENT', 'PAUSE', '30000', 'WRITE');
    }),
    'pauses reads, too': createPauseWrites(async (connection) => {
      await connection.send('CLIENT', 'PAUSE', '1500', 'ALL');
    }),
  },
});

describeServerFault(filled, redisFenced, {
  fault: fillMemory,
  mutants: {
    'does nothing': createFillMemory({ fill: nothing }, impatientMs),
    'evicts the lock': createFillMemory({
      fill: (connection) => setMemory(connection, '1', 'volatile-ttl'),
    }),
    'never gives the memory back': createFillMemory({ giveBack: nothing }, impatientMs),
  },
});

describeServerFault(lab, redisFenced, {
  fault: evict,
  mutants: {
    'does nothing': createEvict({ take: nothing }, impatientMs),
    'deletes the key instead': createEvict({
      take: async (connection, lock) => {
        await connection.send('DEL', lock);
      },
    }),
    'lets it expire instead': createEvict({
      take: async (connection, lock) => {
        await connection.send('PEXPIRE', lock, '1');
      },
    }),
    'never gives the memory back': createEvict({ giveBack: nothing }),
  },
});

describeServerFault(useLab({ system: 'redis' }, startLabWithMovableClocks), redisFenced, {
  fault: serverClockJump,
  options: { by: '1m' },
  mutants: {
    'only expires the key': createServerClockJump(async (one) => {
      const connection = one.connect();
      await connection.send('PEXPIREAT', one.held.key, '1');
      connection.close();
    }),
    'moves the clock too far': createServerClockJump(({ servers, name }, byMs) => {
      servers.advanceClock?.(name, 2 * byMs);
    }),
  },
});

describeLostPrimary(useLab({ system: 'redis', members: 3 }));
