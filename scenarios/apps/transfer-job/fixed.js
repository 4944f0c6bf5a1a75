// Transfers 10 from one account to another, under a lock for each.
// Fix: every transfer takes its locks in the same order.
import { Redis } from 'ioredis';
import Redlock from 'redlock';

const [from, to] = process.argv.slice(2);
const redis = new Redis(process.env.REDIS_URL);
const redlock = new Redlock([redis], { retryCount: 50, retryDelay: 50, retryJitter: 10 });

const locks = [];
try {
  for (const account of [from, to].sort())
    locks.push(await redlock.lock(`lock:account:${account}`, 10_000));
  await redis.multi().decrby(`balance:${from}`, 10).incrby(`balance:${to}`, 10).exec();
} finally {
  for (const lock of locks) await lock.unlock();
  redis.disconnect();
}
