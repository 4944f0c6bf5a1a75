/** `heal` on the journal of a killed run, in the format of the first release. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fencepost } from '../helpers/fencepost.ts';
import { redisPort } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { scratchFolder } from '../helpers/app-harness.ts';

const lab = useLab({ system: 'redis', options: { requirepass: 'heal-secret' } });

function leaveJournal(port: number, context: object = {}) {
  const folder = scratchFolder();
  const [host, target] = ['127.0.0.1', `redis://127.0.0.1:${port}`];
  const entries = [
    {
      what: 'keys',
      undo: {
        type: 'remove-keys',
        protocol: 'redis-set-nx',
        target,
        prefix: 'fencepost-run-0123456789',
        throwaway: false,
      },
    },
    { what: 'primary r1 killed', undo: { type: 'ends-with-run' } },
    {
      what: 'server r1 stopped by the command of context staging',
      undo: { type: 'start-server', name: 'r1', command: 'touch old', folder, host, port },
    },
  ];
  const lines = [
    {
      kind: 'run',
      schemaVersion: 1,
      runId: 'old',
      owner: { pid: 1, startTime: 'gone' },
      startedAt: '',
    },
    ...entries.map((entry, id) => ({ kind: 'will', id, ...entry })),
  ];
  mkdirSync(join(folder, 'fencepost/journals'), { recursive: true });
  writeFileSync(
    join(folder, 'fencepost/journals/old.jsonl'),
    lines.map((line) => `${JSON.stringify(line)}\n`).join(''),
  );
  const servers = { r1: { address: `${host}:${port}`, start: 'touch new' } };
  const staging = {
    target,
    password: { env: 'SECRET' },
    chaos: 'allowed',
    recovery: '1s',
    servers,
    ...context,
  };
  const config = join(folder, 'config.yaml');
  writeFileSync(config, JSON.stringify({ version: 1, contexts: { staging } }), { mode: 0o600 });
  const env = { XDG_STATE_HOME: folder, FENCEPOST_CONFIG: config, SECRET: 'heal-secret' };
  const ran = () => ['old', 'new'].filter((name) => existsSync(join(folder, name)));
  return { folder, ran, run: (...args: string[]) => fencepost(args, env) };
}

test("uses the context's current command and password", async () => {
  const { run, ran } = leaveJournal(redisPort(lab));
  expect([(await run('heal')).code, ran()]).toEqual([0, ['new']]);
});

test('does not use a context that now names other servers', async () => {
  const { run, ran } = leaveJournal(redisPort(lab), { target: 'redis://127.0.0.1:1' });
  expect([(await run('heal')).code, ran()]).toEqual([7, ['old']]);
});

test('calls nothing undone while the server is down, and forgets an entry only with a reason', async () => {
  const { run, folder } = leaveJournal(1);
  const { code, stdout } = await run('heal', '-o', 'json');
  expect([code, JSON.parse(stdout)]).toMatchObject([
    7,
    { runs: [{ undone: [], leftIds: ['old/2', 'old/0'] }] },
  ]);
  expect((await run('heal', '--forget', 'old/2')).code).toBe(2);
  expect((await run('heal', '--forget', 'old/9', '--reason', 'gone')).code).toBe(2);
  expect((await run('heal', '--forget', 'old/2', '--reason', 'replaced')).code).toBe(0);
  expect((await run('run', 'busy-skipped', '--context', 'staging')).code).toBe(7);
  expect((await run('heal', '--forget', 'old', '--reason', 'deleted')).code).toBe(0);
  const unchecked = await run('heal', '-o', 'json');
  expect([unchecked.code, JSON.parse(unchecked.stdout)]).toMatchObject([
    7,
    { runs: [], clusters: [{ state: 'unknown' }] },
  ]);
  expect(readFileSync(join(folder, 'fencepost/forgotten.jsonl'), 'utf8')).toMatch(
    /replaced.*\n.*deleted/,
  );
});

test('still runs the saved command if the config file is invalid, as a destructive production context is', async () => {
  const { run, ran } = leaveJournal(redisPort(lab), { production: true, chaos: 'destructive' });
  expect((await run('context', 'ls')).code).toBe(2);
  expect([(await run('heal')).code, ran()]).toEqual([7, ['old']]);
});
