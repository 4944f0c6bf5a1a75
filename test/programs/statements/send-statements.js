// A job that sends the statements of a scenario to PostgreSQL or MySQL, by the rules in docs/reference/statements.md.
// WORK has its items and its `noRow`, as JSON. With LOCK_URL, it works under a lock in Redis, which counts its
// fencing tokens. It shares no code with fencepost.
import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import { once } from 'node:events';
import { URL } from 'node:url';

const { DATABASE_URL, LOCK_URL, LOCK_NAME, LEASE_MS, WORK, WORKER } = process.env;
const { items, noRow = 'reject' } = JSON.parse(WORK);
const isMysql = DATABASE_URL.startsWith('mysql');
/** A constraint, a deadlock, a serialization conflict, NOWAIT and RAISE. */
const rejections = /^(?:23...|40001|40P01|55P03|P0001|45000)$/;

/** By name: a value, or the values of several rows. */
const values = { worker: WORKER };

async function openMysql() {
  const { createConnection } = await import('mysql2/promise');
  const client = await createConnection({ uri: DATABASE_URL, dateStrings: true });
  return {
    end: () => client.end(),
    async query(sql, parameters = []) {
      const [result] = await (parameters.length > 0
        ? client.execute(sql, parameters)
        : client.query(sql));
      return Array.isArray(result)
        ? { rows: result, rowCount: result.length }
        : { rows: [], rowCount: result.affectedRows };
    },
  };
}

/** Values stay text, so that a time keeps its microseconds. */
async function openPostgres() {
  const { Client } = await import('pg');
  const types = { getTypeParser: () => (text) => text };
  const client = new Client({ connectionString: DATABASE_URL, types });
  await client.connect();
  return client;
}

const openDatabase = isMysql ? openMysql : openPostgres;

function bind(statement) {
  const parameters = [];
  const add = (value) => {
    parameters.push(value);
    return isMysql ? '?' : `$${parameters.length}`;
  };
  const sql = statement.replace(/\$\{(\w+)\}/g, (_, name) => [values[name]].flat().map(add).join());
  return [sql, parameters];
}

async function sendOutside(statement) {
  const other = await openDatabase();
  try {
    return await other.query(...bind(statement));
  } finally {
    await other.end();
  }
}

/** Returns whether the work goes on. */
async function send(db, statement) {
  const has = (mark) => statement.includes(`/* ${mark} */`);
  const { rows, rowCount } = await (has('external')
    ? sendOutside(statement)
    : db.query(...bind(statement)));
  for (const name of Object.keys(rows[0] ?? {})) values[name] = rows.map((row) => row[name]);
  const needsRow = has('required') || (noRow === 'reject' && !has('optional'));
  return rowCount !== 0 || !needsRow;
}

async function sendItem(db, item) {
  if (!Array.isArray(item)) return send(db, item);
  await db.query('BEGIN');
  let goesOn = true;
  try {
    for (const statement of item) goesOn &&= await send(db, statement);
  } catch (error) {
    await db.query('ROLLBACK');
    throw error;
  }
  await db.query(goesOn ? 'COMMIT' : 'ROLLBACK');
  return goesOn;
}

async function work(db) {
  try {
    for (const item of items) if (!(await sendItem(db, item))) return;
  } catch (error) {
    if (!rejections.test(error.sqlState ?? error.code)) throw error;
  }
}

/** Runs a script that returns an integer, on a new connection. */
async function evaluate(script, keys, ...args) {
  const words = ['EVAL', script, String(keys.length), ...keys, ...args];
  const { hostname, port } = new URL(LOCK_URL);
  const socket = connect(Number(port), hostname);
  socket.write(
    `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`,
  );
  const [reply] = await once(socket, 'data');
  socket.destroy();
  if (!String(reply).startsWith(':')) throw new Error(String(reply));
  return Number(String(reply).slice(1));
}

const acquire = `if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return redis.call('INCR', KEYS[2]) end return 0`;
const release = `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0`;

async function workUnderLock(db) {
  const owner = randomUUID();
  values.fence = await evaluate(acquire, [LOCK_NAME, 'fence'], owner, LEASE_MS);
  if (values.fence === 0) return;
  await work(db);
  await evaluate(release, [LOCK_NAME], owner);
}

const db = await openDatabase();
await (LOCK_URL === undefined ? work(db) : workUnderLock(db));
await db.end();
