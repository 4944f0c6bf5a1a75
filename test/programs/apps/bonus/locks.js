// A minimal lock on each kind of lock service. `acquire` does not wait, and every request may throw.
import { Buffer } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { promisify } from 'node:util';
import { post } from '../clients.js';

const { LOCK_URL, LOCK_HOSTS, LOCK_PATH } = process.env;
const hosts = LOCK_HOSTS.split(',');
const newOwner = () => `${hostname()}:${process.pid}:${randomUUID()}`;
const ignore = () => undefined;

async function redisLock(system) {
  const { Cluster, Redis } = await import('ioredis');
  const nodes = hosts.map((one) => ({ host: one.split(':')[0], port: Number(one.split(':')[1]) }));
  const options = { maxRetriesPerRequest: 0, retryStrategy: () => 50 };
  const connect = {
    redis: () => [new Redis({ ...nodes[0], ...options })],
    redlock: () => nodes.map((node) => new Redis({ ...node, ...options })),
    'redis-cluster': () => [new Cluster(nodes)],
    'redis-sentinel': () => [new Redis({ sentinels: nodes, name: LOCK_PATH, ...options })],
  };
  const clients = connect[system]().map((client) => client.on('error', ignore));
  const onMajority = async (send) => {
    const replies = await Promise.all(clients.map((client) => send(client).catch(ignore)));
    return replies.filter(Boolean).length > clients.length / 2;
  };
  const ifOwner = (owner, call) => {
    const script = `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call(${call}) end`;
    return onMajority((client) => client.eval(script, 1, 'lock:bonus', owner));
  };
  return async () => {
    const owner = newOwner();
    const release = () => ifOwner(owner, "'DEL', KEYS[1]");
    if (await onMajority((client) => client.set('lock:bonus', owner, 'PX', 3000, 'NX')))
      return { release, renew: () => ifOwner(owner, "'PEXPIRE', KEYS[1], 3000") };
    if (clients.length > 1) await release();
  };
}

function etcdLock() {
  const encode = (text) => Buffer.from(text).toString('base64');
  const call = async (path, body) => {
    for (const host of hosts) {
      const reply = await post(`http://${host}/v3/${path}`, JSON.stringify(body)).catch(ignore);
      if (reply !== undefined && !('error' in JSON.parse(reply))) return JSON.parse(reply);
    }
    throw new Error(`no member answered ${path}`);
  };
  return async () => {
    const { ID } = await call('lease/grant', { TTL: 5 });
    const key = encode('/locks/bonus');
    const { succeeded } = await call('kv/txn', {
      compare: [{ key, target: 'CREATE', create_revision: 0 }],
      success: [{ request_put: { key, value: encode(newOwner()), lease: ID } }],
    });
    const release = () => call('lease/revoke', { ID });
    const renew = async () => (await call('lease/keepalive', { ID })).result.TTL > 0;
    if (succeeded) return { release, renew };
    await release();
  };
}

async function zooKeeperLock() {
  const { default: zookeeper } = await import('node-zookeeper-client');
  let session;
  const connect = () => {
    session = zookeeper.createClient(LOCK_HOSTS, { sessionTimeout: 6000, spinDelay: 50 });
    session.on('expired', connect).connect();
  };
  connect();
  return async () => {
    const client = session;
    // The client never answers the requests of a session that has expired.
    const expired = new Promise((_, reject) => client.once('expired', reject));
    expired.catch(ignore);
    const call = (method, ...args) =>
      Promise.race([expired, promisify(client[method]).call(client, ...args)]);
    await call('mkdirp', '/locks/bonus');
    const { EPHEMERAL_SEQUENTIAL } = zookeeper.CreateMode;
    const data = Buffer.from(newOwner());
    const node = await call('create', '/locks/bonus/lock-', data, EPHEMERAL_SEQUENTIAL);
    const release = () => call('remove', node);
    const isFirst = async () =>
      node.endsWith((await call('getChildren', '/locks/bonus')).sort()[0]);
    if (await isFirst()) return { release, renew: isFirst };
    await release();
  };
}

async function rowLock(system) {
  const isMysql = system === 'mysql';
  const db = isMysql
    ? await (await import('mysql2/promise')).createConnection(LOCK_URL)
    : new (await import('pg')).Client(LOCK_URL);
  await db.connect();
  const now = isMysql ? 'UTC_TIMESTAMP(3)' : "timezone('utc', now())";
  const end = `${now} + INTERVAL '3' SECOND`;
  const update = async (set, where) => {
    const result = await db.query(`UPDATE shedlock SET ${set} WHERE name = 'bonus' AND ${where}`);
    return (isMysql ? result[0].affectedRows : result.rowCount) > 0;
  };
  return async () => {
    const owner = `locked_by = '${newOwner()}'`;
    if (await update(`lock_until = ${end}, locked_at = ${now}, ${owner}`, `lock_until <= ${now}`))
      return {
        release: () => update(`lock_until = ${now}`, owner),
        renew: () => update(`lock_until = ${end}`, `${owner} AND lock_until > ${now}`),
      };
  };
}

/** Returns `acquire`, which gives `{ release, renew }`, or undefined if the lock is busy. */
export function openLock(system) {
  const others = { etcd: etcdLock, zookeeper: zooKeeperLock, postgres: rowLock, mysql: rowLock };
  return (others[system] ?? redisLock)(system);
}
