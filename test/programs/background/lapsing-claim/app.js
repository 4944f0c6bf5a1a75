// A timer claims the payouts that are due, and pays them. The claim lapses with the lease, so a holder that pauses for
// that long pays a second time, unless GUARDED is set. As in Redlock, a lock that took a whole lease to get is not used.
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
import pg from 'pg';

const redis = new Redis(process.env.REDIS_URL);
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const periodMs = Number(process.env.PERIOD_MS ?? 1000);
const leaseMs = 3000;
const release = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end";

async function pay() {
  const { rows } = await db.query(
    "UPDATE payout SET claimed_until = now() + '3 s' WHERE NOT paid AND claimed_until <= now() RETURNING id",
  );
  for (const { id } of rows) {
    await db.query(
      `WITH won AS (UPDATE payout SET paid = true, claimed_until = NULL WHERE id = $1 ${process.env.GUARDED ? 'AND NOT paid' : ''} RETURNING id)
       INSERT INTO transfer SELECT id FROM won`,
      [id],
    );
  }
}

async function tick() {
  const [token, startedMs] = [randomUUID(), Date.now()];
  if ((await redis.set('lock:payouts', token, 'PX', leaseMs, 'NX')) !== 'OK') return;
  try {
    if (Date.now() - startedMs < leaseMs) await pay();
  } finally {
    await redis.eval(release, 1, 'lock:payouts', token);
  }
}

redis.on('error', console.error);
for (;;) {
  await new Promise((resolve) => setTimeout(resolve, periodMs));
  await tick().catch(console.error);
}
