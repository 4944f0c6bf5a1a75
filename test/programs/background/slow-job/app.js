// Two timers in one service. Expiring carts, every second, is correct. Paying invoices, every PAY_MS (default 30 s), is not.
import Redis from 'ioredis';
import pg from 'pg';
import { withLease } from './lease.js';

const redis = new Redis(process.env.REDIS_URL);
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const every = (ms, key, job) => setInterval(() => withLease(redis, key, job).catch(console.error), ms);

every(1000, 'lock:carts', () => db.query('UPDATE cart SET expired = true WHERE NOT expired'));
every(Number(process.env.PAY_MS ?? 30_000), 'lock:invoices', async () => {
  for (const { id } of (await db.query('SELECT id FROM invoice WHERE NOT paid')).rows) {
    await db.query('INSERT INTO payment VALUES ($1)', [id]);
    await db.query('UPDATE invoice SET paid = true WHERE id = $1', [id]);
  }
});
