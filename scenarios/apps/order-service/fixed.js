// Closes an unpaid order: returns its item to stock and mails the customer.
// Fix: a conditional write. Only the instance that changes the status continues.
// Both tables change in one statement, so that a crash cannot separate them.
import { createServer } from 'node:http';
import { Redis } from 'ioredis';
import pg from 'pg';
import Redlock from 'redlock';

const { REDIS_URL, DATABASE_URL, MAIL_URL, PORT } = process.env;
const redlock = new Redlock([new Redis(REDIS_URL)]);
const db = new pg.Pool({ connectionString: DATABASE_URL });

async function closeOrder(id) {
  const lock = await redlock.lock(`lock:order:${id}`, 3000);
  try {
    const { rowCount } = await db.query(
      `WITH closed AS (UPDATE orders SET status = 'closed' WHERE id = $1 AND status = 'unpaid' RETURNING sku)
       UPDATE stock SET available = available + 1 WHERE sku IN (SELECT sku FROM closed)`,
      [id],
    );
    if (rowCount === 0) return;
    await fetch(`${MAIL_URL}/send`, { method: 'POST', body: `Order ${id} was closed.` });
  } finally {
    await lock.unlock();
  }
}

createServer(async (request, response) => {
  try {
    await closeOrder(Number(request.url.split('/')[2]));
  } catch (error) {
    console.error(error.message);
    response.statusCode = 500;
  }
  response.end();
}).listen(PORT, '127.0.0.1');
