// Moves a pending deposit to an account.
// Fix: both writes are in one transaction.
import Redis from 'ioredis';
import pg from 'pg';
import Redlock from 'redlock';

const redis = new Redis(process.env.REDIS_URL);
const db = new pg.Client(process.env.DATABASE_URL);
await db.connect();

const lock = await new Redlock([redis]).lock('lock:deposits', 3000);
try {
  await db.query('BEGIN');
  const { rowCount } = await db.query('DELETE FROM pending WHERE id = 7');
  if (rowCount === 1) await db.query('UPDATE account SET balance = balance + 30');
  await db.query('COMMIT');
} finally {
  await db.end();
  await lock.unlock();
  redis.disconnect();
}
