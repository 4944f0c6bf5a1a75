// A BullMQ worker with a concurrency of 5. Its lock is reentrant, and the write checks that the lock is still its own.
// faulty: the owner is the process, so two jobs of one worker both hold the lock. fixed: each job is an owner.
import { Worker } from 'bullmq';
import Redis from 'ioredis';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

const connect = () => new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: null });
const redis = connect();
const workerId = randomUUID();
const ifOwner = (command) =>
  `if redis.call('GET', KEYS[1]) == ARGV[1] then ${command} return 1 end return 0`;

async function acquire(key, owner) {
  while (!(await redis.set(key, owner, 'PX', 3000, 'NX')) && (await redis.get(key)) !== owner)
    await sleep(100);
}

new Worker(
  'referrals',
  async () => {
    const owner = process.env.VARIANT === 'fixed' ? randomUUID() : workerId;
    await acquire('lock:account', owner);
    try {
      if (await redis.get('credited')) return;
      await sleep(20); // stands for the fraud check
      const credit = ifOwner("redis.call('SET', KEYS[2], 'yes') redis.call('INCRBY', KEYS[3], 10)");
      await redis.eval(credit, 3, 'lock:account', 'credited', 'balance', owner);
    } finally {
      await redis.eval(ifOwner("redis.call('DEL', KEYS[1])"), 1, 'lock:account', owner);
    }
  },
  { connection: connect(), concurrency: 5 },
).on('error', () => {});
