// Every second: takes one credit from each running account (unless METER=0), and applies paid top-ups.
// faulty: a holder that has lost its lease applies a top-up again. fixed: one statement claims and applies it.
import Redis from 'ioredis';
import pg from 'pg';
import { withLease } from './lease.js';

const redis = new Redis(process.env.REDIS_URL);
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });

async function tick() {
  if (process.env.METER !== '0') await db.query('UPDATE account SET credits = credits - 1 WHERE running');
  const { rows } = await db.query('SELECT id, account, credits FROM topup WHERE NOT applied');
  for (const { id, account, credits } of rows) {
    if (process.env.VARIANT === 'fixed') {
      await db.query(
        `WITH won AS (UPDATE topup SET applied = true WHERE id = $1 AND NOT applied RETURNING account, credits)
         UPDATE account SET credits = account.credits + won.credits FROM won WHERE account.id = won.account`,
        [id],
      );
      continue;
    }
    await db.query('UPDATE account SET credits = credits + $2 WHERE id = $1', [account, credits]);
    await db.query('UPDATE topup SET applied = true WHERE id = $1', [id]);
  }
}

if (process.argv[2] === 'once') {
  await withLease(redis, 'lock:meter', tick);
  process.exit(0);
}
for (;;) {
  await new Promise((resolve) => setTimeout(resolve, 1000));
  await withLease(redis, 'lock:meter', tick).catch(console.error);
}
