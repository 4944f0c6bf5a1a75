import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import { useLab } from '../../helpers/servers.ts';
import { fencepost } from '../../helpers/fencepost.ts';

const classic = new URL('../../../scenarios/paused-holder-resumes.yaml', import.meta.url);
let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-own-worker-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

/** A worker that declares no capabilities and exits when stdin closes. */
const idle = `
process.stdin.once('data', (line) => {
  const { workerId } = JSON.parse(line);
  const ready = { type: 'ready', version: 1, workerId, pid: process.pid, honours: [] };
  process.stdout.write(JSON.stringify(ready) + '\\n');
});
process.stdin.on('end', () => process.exit(0));
`;

const server = useLab({ system: 'redis' });

test('rejects a custom worker that lacks a capability required by a step', async () => {
  const file = join(folder, 'mine.yaml');
  writeFileSync(join(folder, 'idle.cjs'), idle);
  const text = readFileSync(classic, 'utf8');
  writeFileSync(file, `${text}\nworker: { command: [node, idle.cjs] }\n`);
  const env = { XDG_STATE_HOME: join(folder, 'state') };
  const ran = await fencepost(['run', file, '--lab', '--out', folder], env);
  expect(ran.stderr).toMatch(/step A-close-order needs "before-send", which the worker does not/);
  expect(ran.code).toBe(2);
});

test.each([
  ['says something else first', "printf '\\033[31mhello\\n'; cat", 'not JSON: ⟦\\x1b[31mhello⟧'],
  ['says a word and ends', 'printf usage', 'not JSON: ⟦usage⟧'],
  ['ends at once', 'echo no such module >&2', 'no such module'],
])('a worker that %s causes an input error that quotes its output', async (name, script, told) => {
  const file = join(folder, `${name}.yaml`);
  const worker = `worker: { command: [bash, -c, ${JSON.stringify(script)}] }`;
  writeFileSync(file, `${readFileSync(classic, 'utf8')}\n${worker}\n`);
  const env = { XDG_STATE_HOME: join(folder, 'state') };
  const ran = await fencepost(['run', file, '--lab', '--out', folder], env);
  expect(ran.stderr).toContain(told);
  if (told.includes('JSON'))
    expect(ran.stderr).toContain('the worker\'s first output line must be: {"type":"ready"');
  expect(ran.code).toBe(2);
});

test('a dry run on a target validates the worker and writes nothing', async () => {
  const file = join(folder, 'asked.yaml');
  writeFileSync(join(folder, 'idle.cjs'), idle);
  const text = readFileSync(classic, 'utf8');
  writeFileSync(file, `${text}\nworker: { command: [node, idle.cjs] }\n`);
  const env = { XDG_STATE_HOME: join(folder, 'state') };
  const dry = (scenario: string, target: string) =>
    fencepost(['run', scenario, '--target', target, '--dry-run'], env);
  const own = await dry(file, server.target);
  expect(own.stderr).toMatch(/step A-close-order needs "before-send"/);
  expect(own.code).toBe(2);
  const ours = await dry(fileURLToPath(classic), server.target);
  expect(ours.stderr).toContain('can be read');
  expect(ours.code).toBe(0);
  expect(await dry(file, 'redis://127.0.0.1:1')).toMatchObject({ code: 4 });
  const client = rawRedis(server.target);
  expect(await client.dbsize()).toBe(0);
  client.disconnect();
});
