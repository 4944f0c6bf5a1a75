// Grants one bonus under a lock. Usage: main.js job|request|tick|task|term LOCK_SYSTEM [faulty]
// The faulty twin checks and then writes, so a stale holder grants the bonus again.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { redisClient } from '../clients.js';
import { openLock } from './locks.js';

const [unit, system, variant] = process.argv.slice(2);
const db = redisClient(process.env.DB_URL);
const tryLock = await openLock(system);
const ignore = () => undefined;
const acquire = () => tryLock().catch(ignore);

async function grant() {
  if (variant !== 'faulty') await db('SET', 'balance', 10, 'NX');
  else if ((await db('GET', 'balance')) === null) await db('INCRBY', 'balance', 10);
}

async function tryOnce() {
  const lock = await acquire();
  if (lock === undefined) return;
  await grant();
  await lock.release().catch(ignore);
}

/** It looks for work before it takes the lock, as most programs do. */
async function untilGranted() {
  while ((await db('GET', 'balance')) === null) {
    await tryOnce();
    await sleep(100);
  }
}

async function lead() {
  const lock = await acquire();
  if (lock === undefined) return;
  await grant();
  do await sleep(700);
  while (await lock.renew().catch(ignore));
}

async function forever(work, pauseMs) {
  for (;;) {
    await work();
    await sleep(pauseMs);
  }
}

const units = {
  job: () => untilGranted().then(() => process.exit(0)),
  request: () =>
    createServer(async (request, response) => {
      if (request.method === 'POST') await untilGranted();
      response.end();
    }).listen(process.env.PORT, '127.0.0.1'),
  tick: () => forever(tryOnce, 500),
  task: () => forever(async () => (await db('LPOP', 'tasks')) && untilGranted(), 200),
  term: () => forever(lead, 300),
};
await units[unit]();
