// Pays out 5 from a wallet and records it in the ledger. Fencing protects it against a pause.
// Bug: the token is a counter in Redis. After a failover, the next holder can get the same token.
import { randomUUID } from 'node:crypto';
import { Redis } from 'ioredis';
import pg from 'pg';

const acquire = `return redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', 10000) and redis.call('INCR', KEYS[2])`;
const release = `return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])`;

const redis = new Redis(process.env.REDIS_URL);
const db = new pg.Client(process.env.DATABASE_URL);
await db.connect();

const owner = randomUUID();
const fence = await redis.eval(acquire, 2, 'lock:payout', 'fence:payout', owner);
if (fence) {
  const { rows } = await db.query(
    'UPDATE wallet SET fence = greatest(fence, $1) RETURNING balance',
    [fence],
  );
  await db.query(
    `WITH paid AS (UPDATE wallet SET balance = $1 WHERE fence = $2 RETURNING -5)
     INSERT INTO ledger SELECT * FROM paid`,
    [rows[0].balance - 5, fence],
  );
  await redis.eval(release, 1, 'lock:payout', owner);
}
await db.end();
redis.disconnect();
