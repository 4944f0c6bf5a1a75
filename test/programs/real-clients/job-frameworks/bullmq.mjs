/** Steady load on BullMQ: PORT. Prints the lock of a job that it has lost. */
import console from 'node:console';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';

const connection = { host: '127.0.0.1', port: Number(process.argv[2]) };
const random = (max) => Math.floor(Math.random() * max);

const lost = await new Queue('idle', { connection }).add(
  'sync',
  {},
  { deduplication: { id: 'a' } },
);
await new Redis(connection).del(`bull:idle:${lost.id}`, 'bull:idle:wait');

async function work() {
  await sleep(random(400));
  if (random(4) === 0) throw new Error('try again');
}
await new Worker('busy', work, { connection, concurrency: 10 }).waitUntilReady();
const queue = new Queue('busy', { connection });
console.log('lost bull:idle:de:a');
for (;;) {
  const account = random(100);
  await queue.add(
    'sync',
    { account },
    {
      // A custom ID comes back with each job of the account.
      ...(account % 2 === 0 && { jobId: `account-${account}` }),
      deduplication: { id: String(account), ...(account % 10 === 1 && { ttl: 3000 }) },
      delay: random(3) === 0 ? random(500) : 0,
      attempts: 3,
      removeOnComplete: account % 4 !== 1,
      removeOnFail: true,
    },
  );
  await sleep(10);
}
