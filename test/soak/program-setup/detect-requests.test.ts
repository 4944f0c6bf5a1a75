/** `test init --detect` with a recorded session, with several triggers, and with a refused request. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { ownServer, project } from '../../e2e/app/coupon-project.ts';
import { fixture } from '../../helpers/app-harness.ts';
import { harOf, sanitized, type HarExchange } from '../../helpers/har.ts';

const password = 'tulip&rain 41';
const token = '0b6f1c1e-52d7-4c39-9a55-6f2f3f0f8a11';
const cart = '7c9e6679-7425-40de-944b-e07fc1f90ae7';
const headers = { Authorization: `Bearer ${token}` };
const session: readonly HarExchange[] = [
  { request: 'GET /', response: '<script src="/app.js"></script>' },
  { request: 'GET /app.js' },
  { request: 'OPTIONS /login', status: 204 },
  {
    request: 'POST /login',
    body: { email: 'anna@example.com', password: 'typo-4711' },
    status: 401,
  },
  {
    request: 'POST /login',
    body: { email: 'anna@example.com', password },
    response: { accessToken: token },
  },
  { request: 'GET /me', headers, response: { email: 'anna@example.com' } },
  { request: 'POST /carts', headers, status: 201, response: { id: cart } },
  { request: `POST /carts/${cart}/items`, headers, body: { sku: 'A' }, status: 201, response: {} },
  { request: 'POST /orders', headers, body: { cartId: cart }, status: 201, response: {} },
];
const profile = { request: 'PUT /profile', headers, body: { city: 'Leeds' }, response: {} };

function cartApi(har: string, seededPassword = password) {
  return project({
    'server.mjs': readFileSync(fixture('cart-api.js'), 'utf8'),
    'session.har': har,
    'seed.sql': `CREATE TABLE account (email text, password text, city text);
      INSERT INTO account VALUES ('anna@example.com', '${seededPassword}');
      CREATE TABLE session (token text, email text);
      INSERT INTO session VALUES ('seeded', 'anna@example.com');
      CREATE TABLE cart (id text, email text);
      CREATE TABLE item (cart text, sku text);
      INSERT INTO item VALUES ('seeded', 'A');
      CREATE TABLE purchase (cart text);`,
  });
}

const detect = (options: string) =>
  `fencepost test init --detect --setup seed.sql ${options} -- node server.mjs`;
const findRace = 'fencepost test --lab --fail-fast -o json';

it.each([
  ['complete', session],
  ['sanitized', sanitized(session)],
])('finds a double order from a %s recording, and never calls its host', async (_, exchanges) => {
  const { seen, address } = await ownServer();
  const api = cartApi(harOf(exchanges, `http://${address}`));
  const { code, stdout, stderr } = await api.run(detect('--har session.har'));
  expect(code, stderr).toBe(0);
  expect(api.file()).toMatchObject({
    app: {
      vars: { user: 'anna@example.com', password: '${env.TEST_PASSWORD}' },
      before: [
        { http: 'POST /login', capture: { accessToken: { json: '$.accessToken' } } },
        { http: 'POST /carts', capture: { carts_id: { json: '$.id' } } },
        { http: 'POST /carts/${vars.carts_id}/items' },
      ],
      trigger: { http: 'POST /orders', body: '{"cartId":"${vars.carts_id}"}' },
    },
  });
  expect(stdout).toContain('export TEST_PASSWORD=');
  for (const secret of ['tulip', 'typo', token, cart])
    expect(api.text() + stdout + stderr).not.toContain(secret);
  const tested = await api.run(`TEST_PASSWORD='${password}' ${findRace}`);
  expect(tested.code, tested.stderr).toBe(1);
  expect((JSON.parse(tested.stdout) as AppReport).findings[0]?.invariant).toBe('same-as-serial');
  expect(seen.connections).toBe(0);
});

it('writes a file that finds the bug as soon as one operation replays', async () => {
  const api = cartApi(harOf(session));
  const copy = 'grep -m 1 Wrote && cp fencepost.app.yaml early.yaml; cat';
  await api.run(`${detect('--har session.har')} 2>&1 | { ${copy}; }`);
  expect(readFileSync(join(api.folder, 'early.yaml'), 'utf8')).toContain('POST /orders');
  const tested = await api.run(`TEST_PASSWORD='${password}' ${findRace} early.yaml`);
  expect(tested.code, tested.stderr).toBe(1);
});

it('stops at --deadline', async () => {
  const api = cartApi('');
  const { code, stderr } = await api.run(detect("--setup 'sleep 3600' --deadline 5s"));
  expect({ code, stderr }).toEqual({
    code: 3,
    stderr: expect.stringContaining('--deadline') as string,
  });
});

it('names a .env file that a program without isolation prefers to its environment', async () => {
  const { address } = await ownServer();
  const job = `require('net').connect(/:(\\d+)/.exec(require('fs').readFileSync('.env'))[1], '127.0.0.1'); setTimeout(() => {}, 60000)`;
  const api = project({ '.env': `REDIS_URL=redis://${address}`, 'job.cjs': job });
  const { code, stderr } = await api.run(
    'fencepost test init --detect --no-isolation -- node job.cjs',
  );
  expect({ code, stderr }).toEqual({
    code: 3,
    stderr: expect.stringContaining('REDIS_URL in .env') as string,
  });
});

it('makes operations of the last requests that succeed from the same state', async () => {
  const api = cartApi(harOf([...session, profile]));
  const { code, stderr } = await api.run(detect('--har session.har'));
  expect(code, stderr).toBe(0);
  const { app } = api.file() as { app: { before: unknown[]; operations: object } };
  expect(Object.keys(app.operations)).toEqual(['put-profile', 'post-orders']);
  expect(app.before).toHaveLength(3);
});

it.each([
  [
    'a wrong password',
    session,
    'another',
    /POST \/login \(log.entries\[4\]\) got status 401: ⟦\{"error"/,
  ],
  ['status 200', session.slice(6), password, /POST \/carts .* status 200: .*not logged in/],
])('reports a step that is refused with %s', async (_, exchanges, seeded, message) => {
  const api = cartApi(harOf(exchanges), seeded);
  const { code, stdout, stderr } = await api.run(detect('--har session.har'));
  expect({ code, stderr }).toEqual({ code: 3, stderr: expect.stringMatching(message) as string });
  expect(existsSync(join(api.folder, 'fencepost.app.yaml'))).toBe(false);
  const logs = join(/program is in (.*)/.exec(stderr)?.[1] ?? '', 'replay');
  const output = readdirSync(logs).map((name) => readFileSync(join(logs, name), 'utf8'));
  for (const secret of ['tulip', token])
    expect([stdout, stderr, output].join()).not.toContain(secret);
});

it('writes operations for repeated triggers, each with its own body', async () => {
  const api = cartApi('');
  const { code, stderr } = await api.run(
    detect(
      `--trigger 'POST /orders' --body '{"cartId":"seeded"}' --trigger 'POST /carts' --header 'Authorization: Bearer seeded'`,
    ),
  );
  expect(code, stderr).toBe(0);
  const shared = { method: 'POST', headers: { Authorization: 'Bearer seeded' } };
  expect((api.file() as { app: { operations: object } }).app.operations).toEqual({
    'post-orders': {
      ...shared,
      http: 'http://127.0.0.1:${port}/orders',
      body: '{"cartId":"seeded"}',
    },
    'post-carts': { ...shared, http: 'http://127.0.0.1:${port}/carts' },
  });
  expect((await api.run(findRace)).code).toBe(1);
});

it('does not take a new session for work if the request leaves the seeded database unused', async () => {
  const service = project({
    'seed.sql': 'CREATE TABLE stock (n int); INSERT INTO stock VALUES (1);',
    'server.mjs': `import { createServer } from 'node:http';
      import { Redis } from 'ioredis';
      import pg from 'pg';
      const redis = new Redis(process.env.REDIS_URL);
      const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
      await pool.query('SELECT 1');
      createServer(async (request, response) => {
        await redis.hset('session:' + crypto.randomUUID(), 'created', Date.now());
        if (request.headers.cookie !== 'SESSION=valid') return response.end('{"message":"not logged in"}');
        await pool.query('UPDATE stock SET n = n - 1');
        response.end('{}');
      }).listen(process.env.PORT, '127.0.0.1');`,
  });
  expect(await service.run(detect("--trigger 'POST /buy'"))).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('status 200: ⟦{"message":"not logged in"}') as string,
  });
  const loggedIn = await service.run(
    detect("--trigger 'POST /buy' --header 'Cookie: SESSION=valid'"),
  );
  expect(loggedIn.code, loggedIn.stderr).toBe(0);
});
