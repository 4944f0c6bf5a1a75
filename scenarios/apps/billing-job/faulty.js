// Bills the subscriptions that are due, under a lease row in the same database.
// Bug: a holder whose lease has ended still bills the subscriptions that it read earlier.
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
    await db.execute('UPDATE subscription SET billed = true WHERE id = ?', [id]);
    await db.execute('INSERT INTO invoice VALUES (?)', [id]);
    await db.commit();
  }
  await db.execute("UPDATE job_lease SET owner = NULL WHERE name = 'billing' AND owner = ?", [
    owner,
  ]);
}
await db.end();
