/** `test` and `run` change no server that the user did not choose. */
import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { stringify } from 'yaml';
import { displayEndpoint } from '../../../src/base/domain/target.ts';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import { baseScenario } from '../../helpers/custom-scenario.ts';
import { fencepost, onTerminal } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { fixture, mailer, scratchFolder } from '../../helpers/app-harness.ts';

const server = useLab({ system: 'redis' });
let redis: Redis;
beforeAll(() => {
  redis = new Redis(server.target);
});
beforeEach(() => redis.flushall());
afterAll(() => redis.quit());

const token = '7a02be10c4d14f6b';
const node = (script: string) => [process.execPath, '--input-type=module', '-e', script];
/** A setup step that sends one command to the lock service. */
const send = (command: string) => ({
  command: node(
    `import { redisClient } from '${fixture('clients.js')}'; await redisClient(process.env.LOCK_URL)(${command}); process.exit()`,
  ),
});
const flush = { setup: [send("'FLUSHDB'")] };
const seed = { setup: [send("'SET', 'stock', 1")] };

function project(spec: object, dotEnv = '') {
  const folder = scratchFolder();
  const out = join(folder, 'runs');
  writeFileSync(join(folder, 'app.yaml'), stringify(spec));
  writeFileSync(join(folder, '.env'), dotEnv);
  return { out, args: ['test', join(folder, 'app.yaml'), '--out', out, '--list', '-o', 'json'] };
}

const answering = (keys: string, env = {}) => ({ env, typed: { after: '[y/N]', keys } });

it("does not run setup beside other clients' locks, unless their database is named", async () => {
  await redis.set('lock:theirs', token, 'EX', 600);
  const run = (spec: typeof flush, word: string) =>
    fencepost([
      ...project(mailer('', spec)).args,
      '--target',
      server.target,
      '--allow-writes',
      word,
    ]);
  const { code, stderr } = await run(flush, 'lock');
  expect([code, stderr]).toEqual([5, expect.stringContaining('lock:theirs')]);
  expect((await run(seed, 'lock/0')).code).toBe(0);
  // The key that setup created is deleted at the end.
  expect(await redis.mget('lock:theirs', 'stock')).toEqual([token, null]);
});

it('asks before it writes to the server in FENCEPOST_TARGET, and takes silence for no', async () => {
  const env = { FENCEPOST_TARGET: server.target };
  const { args, out } = project(mailer('', { setup: [...seed.setup, { command: 'exit 1' }] }));
  const { code, stderr } = await fencepost(args, env);
  expect([code, stderr]).toEqual([5, expect.stringContaining('--allow-writes lock')]);
  expect((await onTerminal(args, answering('\r', env))).code).toBe(5);
  expect(existsSync(out)).toBe(false);
  expect((await onTerminal(args, answering('y\r', env))).code).toBe(3);
  expect(await redis.keys('*')).toEqual(['stock']);
  await redis.flushall();
  expect((await fencepost([...args, '--allow-writes', 'lock'], env)).code).toBe(3);
});

it('refuses a dependency that is not passed, if .env has an address of its type and nothing is isolated', async () => {
  const dependencies = { mail: { type: 'http' }, cache: { type: 'redis' } };
  const url = server.target.replace('//', '//:dotenv-secret@');
  const { args, out } = project(mailer('', { dependencies }), `CACHE_URL=${url}`);
  const { code, stdout, stderr } = await fencepost([...args, '--lab', '--no-isolation']);
  expect(code).toBe(2);
  expect(stderr).toContain('CACHE_URL: ${cache.url}');
  expect(stdout + stderr).not.toContain('dotenv-secret');
  expect(existsSync(out)).toBe(false);
});

it.each([
  ['the environment', { DIRECT_URL: 'redis://10.0.0.1' }, '', 'DIRECT_URL: ${lock.url}'],
  ['.env', {}, 'PAY_URL=https://pay.example/v1', "allowAddresses: ['pay.example:443']"],
])(
  'without isolation, does not start with an undeclared address in %s',
  async (_source, env, dotEnv, line) => {
    const { args, out } = project(mailer(''), dotEnv);
    const { code, stderr } = await fencepost([...args, '--lab', '--no-isolation'], env);
    expect([code, stderr, existsSync(out)]).toEqual([5, expect.stringContaining(line), false]);
  },
);

it('cannot pass a program that uses a database from a file of its own', async () => {
  const command = `echo ${server.target} > address; DIRECT_URL=$(cat address) node ${fixture('mailer.js')}`;
  const { code, stdout } = await fencepost([
    ...project(mailer('', { app: { command } })).args,
    '--lab',
  ]);
  expect([code, stdout]).toEqual([3, expect.stringContaining('"proxy-bypassed"')]);
});

/** A service that answers slowly enough for its connections to be seen on a busy machine. */
async function startPayments(): Promise<{ address: string; requests: unknown[] }> {
  const requests: unknown[] = [];
  const service = createServer(({ url }, response) => {
    requests.push(url);
    setTimeout(() => response.end(), 500);
  });
  const listener = await listenOnLoopback(service);
  onTestFinished(() => listener.close());
  return { address: displayEndpoint(listener.endpoint), requests };
}

it('without isolation, sends nothing to a URL that a step inherits', async () => {
  const { address, requests } = await startPayments();
  const { args } = project(
    mailer('', { setup: [{ command: node('await fetch(process.env.PAY_URL)') }] }),
  );
  const env = { PAY_URL: `http://${address}` };
  const { code, stdout } = await fencepost([...args, '--lab', '--no-isolation'], env);
  expect([code, stdout, requests]).toEqual([3, expect.stringContaining('PAY_URL'), []]);
});

it('without isolation, stops at the first connection of a step', async () => {
  const { address, requests } = await startPayments();
  const { args } = project(
    mailer('', { setup: [{ command: node(`await fetch('http://${address}')`) }] }),
  );
  const { code, stdout } = await fencepost([...args, '--lab', '--no-isolation']);
  expect([code, stdout]).toEqual([3, expect.stringContaining(`allowAddresses: ['${address}']`)]);
  expect(requests.length).toBeLessThanOrEqual(1);
});

it('allows no database, whether its address or its protocol shows it', async () => {
  await redis.set('stock', 5);
  const address = new URL(server.target).host;
  const command = `LOCK_URL=${server.target} exec "$@"`;
  const setup = [{ command: ['sh', '-c', command, 'sh', ...send("'FLUSHDB'").command] }];
  const codeOf = async (allowed: string, dotEnv = '') => {
    const { args } = project({ ...mailer('', { setup }), allowAddresses: [allowed] }, dotEnv);
    const { code, stdout, stderr } = await fencepost([...args, '--lab']);
    return [code, /of a (\w+) database/.exec(stdout + stderr)?.[1]];
  };
  expect(await codeOf('db.example:5432')).toEqual([5, 'postgres']);
  expect(await codeOf(address, `ADMIN_URL=${server.target}`)).toEqual([5, 'redis']);
  expect(await codeOf('127.0.0.1:*')).toEqual([3, 'redis']);
  expect(await redis.get('stock')).toBe('5');
});

it.each([
  ['knows', 'process.argv[1]', [], 3, 0],
  ['inherits, without isolation', 'process.env.PAY_URL', ['--no-isolation'], 5, 0],
  ['knows, without isolation', 'process.argv[1]', ['--no-isolation'], 5, 1],
])(
  'ends a run whose worker uses an address that it %s',
  async (_how, url, flags, exitCode, maxRequests) => {
    const { address, requests } = await startPayments();
    const command = [...node(`await fetch(${url})`), `http://${address}`];
    const file = join(scratchFolder(), 'mine.yaml');
    writeFileSync(file, stringify({ ...baseScenario, worker: { command } }));
    const { code, stderr } = await fencepost(
      ['run', file, '--lab', '--out', scratchFolder(), ...flags],
      {
        PAY_URL: `http://${address}`,
      },
    );
    const line = new RegExp(`allowAddresses: \\['[\\w.]+:${new URL(`http://${address}`).port}'`);
    expect([code, stderr]).toEqual([exitCode, expect.stringMatching(line)]);
    expect(requests.length).toBeLessThanOrEqual(maxRequests);
  },
);
