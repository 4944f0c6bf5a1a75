// Bills the subscriptions that are due, under a lease row in the same database.
// Fix: the transaction writes an invoice only if the subscription is still unbilled.
import { randomUUID } from 'node:crypto';
import mysql from 'mysql2/promise';

const db = await mysql.createConnection(process.env.DATABASE_URL);
const owner = randomUUID();

const [lease] = await db.execute(
  `UPDATE job_lease SET owner = ?, lease_until = NOW(3) + INTERVAL 3 SECOND
   WHERE name = 'billing' AND (owner IS NULL OR lease_until < NOW(3))`,
  [owner],
);
if (lease.affectedRows === 1) {
  const [due] = await db.query('SELECT id FROM subscription WHERE NOT billed');
  for (const { id } of due) {
    await db.beginTransaction();
    const [claim] = await db.execute(
      'UPDATE subscription SET billed = true WHERE id = ? AND NOT billed',
      [id],
    );
    if (claim.affectedRows === 1) await db.execute('INSERT INTO invoice VALUES (?)', [id]);
    await db.commit();
  }
  await db.execute("UPDATE job_lease SET owner = NULL WHERE name = 'billing' AND owner = ?", [
    owner,
  ]);
}
await db.end();
