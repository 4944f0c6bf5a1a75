// Debits a wallet under a lock.
// Bug: the transaction is around the lock, so the lock is released before the COMMIT.
import { createServer } from 'node:http';
import { Redis } from 'ioredis';
import pg from 'pg';
import Redlock from 'redlock';

const { REDIS_URL, DATABASE_URL, PORT } = process.env;
const redlock = new Redlock([new Redis(REDIS_URL)]);
const pool = new pg.Pool({ connectionString: DATABASE_URL });

const debit = (id, amount) =>
  inTransaction((db) => withLock(`lock:wallet:${id}`, () => subtract(db, id, amount)));

async function subtract(db, id, amount) {
  const { rows } = await db.query('SELECT balance FROM wallet WHERE id = $1', [id]);
  await db.query('UPDATE wallet SET balance = $2 WHERE id = $1', [id, rows[0].balance - amount]);
  await db.query('INSERT INTO ledger VALUES ($1, $2)', [id, amount]);
}

async function withLock(name, work) {
  const lock = await redlock.lock(name, 10_000);
  try {
    await work();
  } finally {
    await lock.unlock();
  }
}

async function inTransaction(work) {
  const db = await pool.connect();
  try {
    await db.query('BEGIN');
    await work(db);
    await db.query('COMMIT');
  } catch (error) {
    await db.query('ROLLBACK');
    throw error;
  } finally {
    db.release();
  }
}

createServer(async (request, response) => {
  try {
    await debit(Number(request.url.split('/')[2]), 10);
  } catch (error) {
    console.error(error.message);
    response.statusCode = 500;
  }
  response.end();
}).listen(PORT, '127.0.0.1');
