// A BullMQ worker marks an order as paid, and enqueues a follow-up job that issues its receipt.
// faulty: a holder that has lost its lease enqueues a second receipt. fixed: the follow-up job has the ID of the order.
import { Queue, Worker } from 'bullmq';
import Redis from 'ioredis';
import { Mutex } from 'redis-semaphore';

const connect = () => new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: null });
const redis = connect();
const queue = new Queue('shop', { connection: connect() });

const handlers = {
  async paid({ order }) {
    const mutex = new Mutex(redis, `order:${order}`, { lockTimeout: 3000, onLockLost() {} });
    await mutex.acquire();
    try {
      if ((await redis.hget(`order:${order}`, 'status')) === 'paid') return;
      await queue.add(
        'receipt',
        { order },
        process.env.VARIANT === 'fixed' ? { jobId: `receipt-${order}` } : {},
      );
      await redis.hset(`order:${order}`, 'status', 'paid');
    } finally {
      await mutex.release();
    }
  },
  receipt: ({ order }) => redis.rpush('receipts', order),
};

new Worker('shop', ({ name, data }) => handlers[name](data), { connection: connect() }).on(
  'error',
  () => {},
);
