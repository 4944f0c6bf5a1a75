// A BullMQ worker that books deposits. The lock of the account may be busy.
// faulty: the job ends without booking, so the deposit is lost. fixed: it fails, and BullMQ retries it with a backoff.
import { Worker } from 'bullmq';
import Redis from 'ioredis';
import { Mutex } from 'redis-semaphore';
import { setTimeout as sleep } from 'node:timers/promises';

const connect = () => new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: null });
const redis = connect();
const book =
  "if redis.call('SADD', KEYS[1], ARGV[1]) == 1 then redis.call('INCRBY', KEYS[2], ARGV[2]) end";

new Worker(
  'deposits',
  async ({ data }) => {
    const mutex = new Mutex(redis, 'account', {
      lockTimeout: 3000,
      acquireAttemptsLimit: 1,
      onLockLost() {},
    });
    if (!(await mutex.tryAcquire())) {
      if (process.env.VARIANT === 'fixed') throw new Error('the account is busy');
      return console.log('another worker has this account; skipping');
    }
    try {
      await sleep(Number(process.env.WORK_MS ?? 0));
      await redis.eval(book, 2, 'booked', 'balance', data.id, data.cents);
    } finally {
      await mutex.release();
    }
  },
  { connection: connect() },
).on('error', () => {});
