// Pays out 5 from a wallet and records it in the ledger. Fencing protects it against a pause.
// Fix: the database that checks the token also issues it, so a Redis failover cannot repeat one.
import { randomUUID } from 'node:crypto';
import { Redis } from 'ioredis';
import pg from 'pg';

const release = `return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])`;

const redis = new Redis(process.env.REDIS_URL);
const db = new pg.Client(process.env.DATABASE_URL);
await db.connect();

const owner = randomUUID();
if (await redis.set('lock:payout', owner, 'PX', 10000, 'NX')) {
  const { rows } = await db.query('UPDATE wallet SET fence = fence + 1 RETURNING balance, fence');
  await db.query(
    `WITH paid AS (UPDATE wallet SET balance = $1 WHERE fence = $2 RETURNING -5)
     INSERT INTO ledger SELECT * FROM paid`,
    [rows[0].balance - 5, rows[0].fence],
  );
  await redis.eval(release, 1, 'lock:payout', owner);
}
await db.end();
redis.disconnect();
