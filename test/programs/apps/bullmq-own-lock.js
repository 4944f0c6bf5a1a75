// A BullMQ worker whose job grants a bonus under a lock of its own. Variants: add (enqueues a job),
// fixed (the grant is a conditional write), concurrent (it takes three jobs at a time).
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { URL } from 'node:url';
import { Queue, Worker } from 'bullmq';
import { redisClient } from './clients.js';

const has = (variant) => process.argv.includes(variant);
const { hostname: host, port } = new URL(process.env.LOCK_URL);
const connection = { host, port: Number(port) };
const release =
  "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end";

if (has('add')) {
  const queue = new Queue('bonus', { connection });
  await queue.add('grant', {});
  await queue.close();
} else {
  const [locks, db] = [process.env.LOCK_URL, process.env.DB_URL].map((url) => redisClient(url));
  const grant = async () => {
    const token = randomUUID();
    while ((await locks('SET', 'lock:bonus', token, 'NX', 'PX', 3000)) !== 'OK') await sleep(50);
    const isOpen = (await db('GET', 'granted')) === null;
    if (isOpen && (await db(has('fixed') ? 'SETNX' : 'SET', 'granted', 1)) !== '0')
      await db('INCRBY', 'balance', 10);
    await locks('EVAL', release, 1, 'lock:bonus', token);
  };
  const concurrency = has('concurrent') ? 3 : 1;
  new Worker('bonus', grant, { connection, concurrency }).on('error', console.error);
}
