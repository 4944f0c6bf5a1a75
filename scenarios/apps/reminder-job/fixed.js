// Sends a reminder under a lock with a ten-minute lease.
// Fix: the lock is released in a finally block.
import { Redis } from 'ioredis';
import Redlock from 'redlock';

const { REDIS_URL, MAIL_URL } = process.env;
const redis = new Redis(REDIS_URL);

async function remind() {
  const headers = { 'Idempotency-Key': 'reminder-7' };
  const response = await fetch(`${MAIL_URL}/send`, { method: 'POST', headers, body: 'invoice 7' });
  if (!response.ok) throw new Error(`the mail service answered ${response.status}`);
}

const lock = await new Redlock([redis], { retryCount: 0 }).lock('lock:reminders', 600_000);
try {
  await remind();
} finally {
  await lock.unlock();
  redis.disconnect();
}
