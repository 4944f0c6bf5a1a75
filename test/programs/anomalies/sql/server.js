/** A faulty and a fixed route for each anomaly in docs/reference/fixing-violations.md, in plain SQL. */
import { Redis } from 'ioredis';
import { render, sendReceipt, serve } from '../serve.js';
import { withConnection } from './database.js';

const cache = new Redis(process.env.CACHE_URL, { lazyConnect: true });

const faulty = {
  async restock(sql) {
    const [{ stock }] = await sql('SELECT stock FROM product WHERE id = :id');
    await sql('UPDATE product SET stock = :stock WHERE id = :id', { stock: stock + 5 });
  },
  async subscribe(sql) {
    const found = await sql('SELECT id FROM subscriber WHERE email = :email');
    if (found.length === 0) await sql('INSERT INTO subscriber (email) VALUES (:email)');
  },
  async book(sql) {
    const [seat] = await sql('SELECT email FROM seat WHERE id = :id');
    if (seat.email !== null) return false;
    await sql('UPDATE seat SET email = :email WHERE id = :id');
    return true;
  },
  async leave(sql) {
    await sql('BEGIN');
    const doctors = await sql('SELECT id FROM doctor WHERE shift_id = :shift AND on_call');
    if (doctors.length > 1) await sql('UPDATE doctor SET on_call = false WHERE id = :id');
    await sql('COMMIT');
  },
  async total(sql) {
    const [first] = await sql('SELECT balance FROM account WHERE id = 1');
    const [second] = await sql('SELECT balance FROM account WHERE id = 2');
    return first.balance + second.balance;
  },
  async page(sql, { id }) {
    const cached = await cache.get(`page:${id}`);
    if (cached !== null) return cached;
    const [article] = await sql('SELECT title FROM article WHERE id = :id');
    const page = render(article);
    await cache.set(`page:${id}`, page, 'EX', 3600);
    return page;
  },
  async rename(sql, { id }) {
    await sql('UPDATE article SET title = :title WHERE id = :id');
    await cache.del(`page:${id}`);
  },
  async buy(sql, { email }) {
    if (await isSoldOut(sql)) return false;
    await sql('BEGIN; INSERT INTO purchase (email) VALUES (:email)');
    await sendReceipt(email);
    await sql('UPDATE product SET stock = stock - 1 WHERE id = :id; COMMIT');
    return true;
  },
  async transfer(sql) {
    await sql(`
      BEGIN;
      UPDATE account SET balance = balance - 10 WHERE id = :source;
      UPDATE account SET balance = balance + 10 WHERE id = :target;
      COMMIT;
    `);
  },
  async review(sql) {
    await sql(`
      BEGIN;
      INSERT INTO review (product_id) VALUES (:id);
      UPDATE product SET reviews = reviews + 1 WHERE id = :id;
      COMMIT;
    `);
  },
};

const fixed = {
  async restock(sql) {
    await sql(`
      UPDATE product SET stock = stock + 5 WHERE id = :id;
    `);
  },
  async subscribe(sql) {
    await sql(`
      INSERT INTO subscriber (email) VALUES (:email) ON CONFLICT (email) DO NOTHING;
    `);
  },
  async book(sql) {
    const { count } = await sql(`
      UPDATE seat SET email = :email WHERE id = :id AND email IS NULL;
    `);
    return count === 1;
  },
  async leave(sql) {
    await sql(`
      BEGIN;
      SELECT id FROM shift WHERE id = :shift FOR UPDATE;
      SELECT count(*) AS doctors FROM doctor WHERE shift_id = :shift AND on_call;
      UPDATE doctor SET on_call = false WHERE id = :id AND :doctors > 1;
      COMMIT;
    `);
  },
  async total(sql) {
    const [first, second] = await sql(`
      BEGIN ISOLATION LEVEL REPEATABLE READ;
      SELECT balance FROM account WHERE id = 1;
      SELECT balance FROM account WHERE id = 2;
      COMMIT;
    `);
    return first.balance + second.balance;
  },
  async page(sql, { id }) {
    const [article] = await sql(`
      SELECT title, version FROM article WHERE id = :id;
    `);
    const key = `page:${id}:${article.version}`;
    const cached = await cache.get(key);
    if (cached !== null) return cached;
    const page = render(article);
    await cache.set(key, page, 'EX', 3600);
    return page;
  },
  async rename(sql) {
    await sql(`
      UPDATE article SET title = :title, version = version + 1 WHERE id = :id;
    `);
  },
  async buy(sql) {
    if (await isSoldOut(sql)) return false;
    await sql(`
      BEGIN;
      INSERT INTO purchase (email) VALUES (:email);
      INSERT INTO outbox (email) VALUES (:email);
      UPDATE product SET stock = stock - 1 WHERE id = :id;
      COMMIT;
    `);
    await sendOutbox(sql);
    return true;
  },
  async transfer(sql) {
    await sql(`
      BEGIN;
      SELECT id FROM account WHERE id IN (:source, :target) ORDER BY id FOR UPDATE;
      UPDATE account SET balance = balance - 10 WHERE id = :source;
      UPDATE account SET balance = balance + 10 WHERE id = :target;
      COMMIT;
    `);
  },
  async review(sql) {
    await sql(`
      BEGIN;
      UPDATE product SET reviews = reviews + 1 WHERE id = :id;
      INSERT INTO review (product_id) VALUES (:id);
      COMMIT;
    `);
  },
};

async function isSoldOut(sql) {
  const [{ stock }] = await sql('SELECT stock FROM product WHERE id = :id');
  return stock === 0;
}

async function sendOutbox(sql) {
  for (const row of await sql('BEGIN; SELECT id, email FROM outbox FOR UPDATE SKIP LOCKED')) {
    await sendReceipt(row.email);
    await sql('DELETE FROM outbox WHERE id = :id', row);
  }
  await sql('COMMIT');
}

const connected = (routes) =>
  Object.fromEntries(Object.entries(routes).map(([name, route]) => [name, withConnection(route)]));

serve({ faulty: connected(faulty), fixed: connected(fixed) });
