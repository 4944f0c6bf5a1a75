// Charges an order, and retries if the request fails.
// Fix: every attempt has the same idempotency key.
import Redis from 'ioredis';
import Redlock from 'redlock';

const redis = new Redis(process.env.REDIS_URL);
const charge = () =>
  fetch(`${process.env.PAYMENTS_URL}/charges`, {
    method: 'POST',
    headers: { 'Idempotency-Key': 'order-42' },
    body: 'order=42',
  });

const lock = await new Redlock([redis]).lock('lock:charges', 3000);
try {
  if (!(await redis.exists('charged:42'))) {
    await charge().catch(charge);
    await redis.set('charged:42', 'yes');
  }
} finally {
  await lock.unlock();
  redis.disconnect();
}
