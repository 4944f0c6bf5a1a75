// Grants a bonus once, under a Redis lock: on a timer, or for each task of a queue of its own.
// The first argument is tick, task or add (enqueues a task). Variants:
//   fixed     the grant is a conditional write
//   poll      the worker polls with a script, and does not block
//   janitor   a timer of the queue cleans up, seconds after a task
//   threads   three consumers wait for tasks side by side
//   cache     it remembers the grant in memory, and then skips it
//   late      it counts the grant after the release, with a read and a write
//   repeat    every task adds to the balance
//   renew     it renews its lease while it works
//   exits     it exits when a connection closes, and so grants in one request
import { randomUUID } from 'node:crypto';
import { clearInterval, setInterval } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { redisClient } from './clients.js';

const has = (variant) => process.argv.includes(variant);
const { LOCK_URL, DB_URL, PERIOD_MS = '500' } = process.env;
const connect = (url) => redisClient(url, undefined, () => has('exits') && process.exit(1));
const [locks, queue, db] = [LOCK_URL, LOCK_URL, DB_URL].map(connect);
const leaseMs = 1500;
const ifOwner = (command) => `if redis.call('GET', KEYS[1]) == ARGV[1] then
  return redis.call(${command}) end return 0`;
const grantOnce = `if redis.call('SETNX', KEYS[1], 1) == 1 then
  return redis.call('INCRBY', KEYS[2], 10) end return 0`;
let hasGranted = false;

async function grant() {
  if (has('repeat')) return db('INCRBY', 'balance', 10);
  if (hasGranted || (await db('GET', 'granted')) !== null) return undefined;
  hasGranted = has('cache');
  if (has('exits')) return db('EVAL', grantOnce, 2, 'granted', 'balance');
  const isFirst = has('fixed') ? await db('SETNX', 'granted', 1) : await db('SET', 'granted', 1);
  return isFirst === '0' ? undefined : db('INCRBY', 'balance', 10);
}

/** @returns whether it had the lock */
async function work() {
  const token = randomUUID();
  if ((await locks('SET', 'lock:bonus', token, 'NX', 'PX', leaseMs)) !== 'OK') return false;
  const send = (command) => locks('EVAL', ifOwner(command), 1, 'lock:bonus', token);
  const renew = () => has('renew') && send(`'PEXPIRE', KEYS[1], ${leaseMs}`);
  const renewals = setInterval(renew, leaseMs / 3);
  await grant();
  clearInterval(renewals);
  await send("'DEL', KEYS[1]");
  if (has('late')) await db('SET', 'runs', Number(await db('GET', 'runs')) + 1);
  return true;
}

async function consume(connection) {
  const poll = "return redis.call('RPOPLPUSH', KEYS[1], KEYS[2])";
  for (;;) {
    const id = await (has('poll')
      ? connection('EVAL', poll, 2, 'mq:ready', 'mq:taken')
      : connection('BRPOPLPUSH', 'mq:ready', 'mq:taken', 1));
    if (id === null) {
      await sleep(50);
      continue;
    }
    while (!(await work())) await sleep(50);
    // The queue's own records differ in every run, and with the order of the workers.
    await queue('SET', `mq:result:${id}`, `${process.pid} ${hasGranted}`);
    await queue('LREM', 'mq:taken', 1, id);
    if (has('janitor')) void sleep(3500).then(() => queue('ZREMRANGEBYSCORE', 'mq:done', 0, 1));
  }
}

if (has('add')) {
  await queue('LPUSH', 'mq:ready', randomUUID());
  process.exit(0);
}
await db('SADD', 'replicas', `pid-${'x'.repeat(process.pid % 7)}`);
if (has('tick')) setInterval(work, Number(PERIOD_MS));
else {
  setInterval(() => queue('HINCRBY', 'mq:heartbeats', 'count', 1), 300);
  const consumers = Array.from({ length: has('threads') ? 3 : 1 }, () => redisClient(LOCK_URL));
  await Promise.all(consumers.map(consume));
}
