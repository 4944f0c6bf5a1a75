// Adds a name to a folder, whose list only this service can decode. Its lock has no fence, so a
// paused holder overwrites the list. With "fenced", the write checks the list that was read.
import { Buffer } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { redisClient } from './clients.js';

const has = (variant) => process.argv.includes(variant);
const { PRIMARY, HOST_LIST, PORT } = process.env;
const redis = redisClient(`redis://${PRIMARY}`);
// Without their IDs, the two names are the same.
const [listKey, lockKey] = ['folder:1', 'folder:2'];

if (!Array.isArray(JSON.parse(HOST_LIST))) throw new Error('HOST_LIST is no list');
await redis('INCR', 'starts');

const scripts = {
  // The deadline is in the value, in seconds, and the key has a name that the script builds.
  acquire: `local key, now = 'locks/' .. ARGV[3], tonumber(ARGV[2])
    local fields = redis.call('HGETALL', key)
    for at = 1, #fields, 2 do
      if tonumber(fields[at + 1]) >= now then return 0 end
      redis.call('HDEL', key, fields[at])
    end
    redis.call('HSET', key, ARGV[1], now + 3)
    return redis.call('EXPIRE', key, 7200)`,
  release: `return redis.call('HDEL', 'locks/' .. ARGV[2], ARGV[1])`,
  deleteOwn: `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0`,
  read: `return redis.call('GET', KEYS[1])`,
  swap: `if (redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return 0 end redis.call('SET', KEYS[1], ARGV[2]) return 1`,
};

async function acquire(token) {
  if (!has('own-deadline')) return (await redis('SET', lockKey, token, 'NX', 'PX', 1500)) === 'OK';
  const now = Math.floor(Date.now() / 1000);
  return (await redis('EVAL', scripts.acquire, 0, token, now, 'folder')) === '1';
}

function release(token) {
  return has('own-deadline')
    ? redis('EVAL', scripts.release, 0, token, 'folder')
    : redis('EVAL', scripts.deleteOwn, 1, lockKey, token);
}

const read = async () =>
  (await (has('script-read') ? redis('EVAL', scripts.read, 1, listKey) : redis('GET', listKey))) ??
  '';
const decode = (stored) => Buffer.from(stored, 'base64').toString().split('\0').filter(Boolean);

async function append() {
  const stored = await read();
  const next = Buffer.from([...decode(stored), 'file'].join('\0')).toString('base64');
  if (!has('fenced')) await redis('SET', listKey, next);
  else if ((await redis('EVAL', scripts.swap, 1, listKey, stored, next)) === '0') await append();
}

async function add() {
  const token = randomUUID();
  while (!(await acquire(token))) await sleep(50);
  await append();
  await release(token);
}

createServer(async ({ method }, response) => {
  if (method === 'POST') await add();
  const names = method === 'GET' ? decode(await read()) : undefined;
  response.end(JSON.stringify({ count: names?.length, names }));
}).listen(PORT, '127.0.0.1');
