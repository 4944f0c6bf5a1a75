/** `test init --detect`. The soak suite also tests the file that it writes. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { useLab } from '../../helpers/servers.ts';
import { apiKey, couponProject, ownServer, project } from './coupon-project.ts';

const redis = useLab({ system: 'redis' });

it('asks for the setup and the request, and connects to no server in .env', async () => {
  const { seen, address } = await ownServer();
  const coupons = couponProject(`postgres://app:hunter22@${address}/shop`, address);
  const terminal = coupons.onTerminal('test init --detect -- node server.js');
  const header = 'Add a header as NAME: VALUE (Enter to continue): ';
  for (const [question, answer] of [
    ['"npm run migrate"? [Y/n]', 'n'],
    ['"npm run seed"? [Y/n]', 'n'],
    [
      'Add an SQL file or a command',
      'node_modules/.bin/knex migrate:latest && node_modules/.bin/knex seed:run',
    ],
    ['seed:run\r', ''],
    ['Request (Enter', `POST http://${address}/coupons/LAST1/redeem`],
    ['Body (Enter', '{"email":"a@example.com"}'],
    [header, `x-api-key: ${apiKey}`],
    [`${apiKey}\r`, ''],
  ] as const) {
    await terminal.shows(question);
    // Keys that are typed before a question appears are discarded.
    await expect.poll(() => /[:\]] $/.test(stripVTControlCharacters(terminal.shown()))).toBe(true);
    terminal.type(`${answer}\r`);
  }
  expect(await terminal.ended(), terminal.shown()).toBe(0);
  expect(terminal.shown()).toContain('locks:coupon:LAST1 on redis');
  expect(coupons.file()).toMatchObject({
    app: {
      mode: 'service',
      env_file: ['.env'],
      env: {
        REDIS_URL: '${lock.url}',
        MAIL_URL: '${mail.url}',
        CRM_URL: 'http://127.0.0.1:${port.unused}',
      },
      trigger: { headers: { 'x-api-key': '${env.API_KEY}' } },
    },
    lock: { system: 'redis', name: 'locks:coupon:LAST*' },
    dependencies: { db: { type: 'postgres' }, mail: { type: 'http' } },
    invariants: [
      { serial: { bodies: true } },
      { 'no-errors': {} },
      { 'at-most-once': { on: 'mail', request: 'POST /send' } },
    ],
  });
  for (const secret of [apiKey, 'hunter22', address]) expect(coupons.text()).not.toContain(secret);
  expect(seen.connections).toBe(0);
});

it('without isolation, stops a setup step that connects to a server whose address it got elsewhere', async () => {
  const { port } = new URL(redis.target);
  const job = project({
    'seed.cjs': `require('net').connect(${port}, '127.0.0.1'); // redis
      setTimeout(() => require('fs').writeFileSync('seeded', ''), 10_000);`,
  });
  const { code, stderr } = await job.run(
    "fencepost test init --detect --no-isolation --setup 'node seed.cjs' -- true",
  );
  expect({ code, stderr }).toMatchObject({
    code: 3,
    stderr: expect.stringContaining(`:${port}`) as string,
  });
  for (const name of ['seeded', 'fencepost.app.yaml'])
    expect(existsSync(join(job.folder, name))).toBe(false);
});
