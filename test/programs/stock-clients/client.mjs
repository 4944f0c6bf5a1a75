// Adds 1 to a balance, or posts a charge, with the addresses and logins of a stock configuration. The argument names the library.
import { once } from 'node:events';
import https from 'node:https';
import process from 'node:process';

const api = 'https://api.example.com/charges';
const deposit = 'UPDATE wallet SET balance = balance + 1';
const login = { user: 'shop', password: 'whatever', database: 'shop_development' };

/** Reads the balance and then writes it, so it can lose an update. */
async function readThenWrite(select, client) {
  const [{ balance }] = await select('SELECT balance FROM wallet');
  await client.query(`UPDATE wallet SET balance = ${balance + 1}`);
  await client.end();
}

const clients = {
  fetch: () => globalThis.fetch(api, { method: 'POST' }).then((reply) => reply.json()),
  async https() {
    const [reply] = await once(https.request(api, { method: 'POST' }).end(), 'response');
    reply.resume();
  },
  async pg() {
    const client = new (await import('pg')).Client({ ...login, host: 'db' });
    await client.connect();
    await readThenWrite(async (text) => (await client.query(text)).rows, client);
  },
  async mysql2() {
    const client = await (
      await import('mysql2/promise')
    ).createConnection({ ...login, host: 'db' });
    await readThenWrite(async (text) => (await client.query(text))[0], client);
  },
  async 'mysql2-prepared'() {
    const client = await (
      await import('mysql2/promise')
    ).createConnection({ ...login, host: 'db' });
    await client.execute(deposit.replace('wallet', 'shop_development.wallet'));
    await client.end();
  },
  async ioredis(url = 'redis://shop:whatever@cache/2') {
    await increment(new (await import('ioredis')).Redis(url));
  },
  async sentinel() {
    const sentinels = [{ host: 'cache', port: 6379 }];
    const passwords = { password: 'whatever', sentinelPassword: 'other' };
    await increment(
      new (await import('ioredis')).Redis({ sentinels, name: 'mymaster', ...passwords }),
    );
  },
  async cluster() {
    const redisOptions = { username: 'shop', password: 'whatever' };
    await increment(new (await import('ioredis')).Cluster([{ host: 'cache' }], { redisOptions }));
  },
};

async function increment(client) {
  await client.set('lock:balance', process.pid, 'PX', 60_000, 'NX');
  await client.set('balance', Number(await client.get('balance')) + 1);
  await client.del('lock:balance');
  client.disconnect();
}

await clients[process.argv[2]](process.argv[3]);
