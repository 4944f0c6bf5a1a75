/** Systems that differ from a Debian workstation: no /proc, no user name, and Homebrew. */
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { treeFolder } from '../../src/chaos/lab/programs.ts';
import { findRedis } from '../../src/systems/redis/lab/program.ts';
import { findPostgres } from '../../src/systems/sql/postgres/lab/program.ts';
import { fencepost, program, start } from '../helpers/fencepost.ts';
import { redisPort } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { fixture, scratchFolder } from '../helpers/app-harness.ts';

const other = useLab({ system: 'redis' });

test('without /proc, a program that also uses a server without a proxy does not pass', async () => {
  const folder = scratchFolder();
  writeFileSync(
    join(folder, 'job.cjs'),
    `const { connect } = require('node:net');
    connect(${redisPort(other)}, '127.0.0.1', () => {
      connect(new URL(process.env.DB).port, '127.0.0.1')
        .on('data', () => process.exit())
        .write('*2\\r\\n$4\\r\\nINCR\\r\\n$1\\r\\nn\\r\\n');
    });`,
  );
  const file = join(folder, 'app.yaml');
  writeFileSync(
    file,
    stringify({
      version: 1,
      name: 'counter',
      app: { command: [process.execPath, 'job.cjs'], env: { DB: '${db.url}' } },
      faults: ['overlap'],
      dependencies: { db: { type: 'redis' } },
      invariants: [{ serial: { name: 'same' } }],
    }),
  );
  const { code, stdout, stderr } = await fencepost(
    ['test', file, '--lab', '--no-isolation', '--out', folder, '-o', 'json'],
    {
      XDG_STATE_HOME: folder,
      NODE_OPTIONS: `--require ${fixture('without-proc.cjs')}`,
    },
  );
  expect([code, JSON.parse(stdout)], stderr).toMatchObject([
    3,
    { problems: [{ code: 'proxy-bypassed' }] },
  ]);
});

/** A user namespace changes the ID, and keeps the access to the checkout and the servers. */
function asNamelessUser(env: Record<string, string>, ...args: string[]) {
  const words = ['--map-user=54321', '--map-group=54321', process.execPath, program, ...args];
  return start('unshare', words, env).ended;
}

test('the lab starts PostgreSQL for a user ID that has no name', async () => {
  const env = { XDG_STATE_HOME: scratchFolder(), TMPDIR: scratchFolder() };
  const installed = await asNamelessUser(env, 'lab', 'install', 'postgres');
  expect(installed.stdout).toContain('libnss_wrapper.so');
  const up = await asNamelessUser(env, 'lab', 'up', 'postgres');
  const down = await asNamelessUser(env, 'lab', 'down');
  expect([up.code, down.code], up.stderr + down.stderr).toEqual([0, 0]);
});

test('a temporary home replaces a read-only one, unless others can write to it', async () => {
  const env = { HOME: scratchFolder(), XDG_STATE_HOME: '', TMPDIR: scratchFolder() };
  chmodSync(env.HOME, 0o500);
  expect((await asNamelessUser(env, 'lab', 'status')).code).toBe(0);
  chmodSync(join(env.TMPDIR, 'fencepost-home-54321'), 0o777);
  expect((await asNamelessUser(env, 'lab', 'status')).code).toBe(2);
});

test("a read-only home that has fencepost's folders keeps its servers, and gets no new files", async () => {
  const env = {
    HOME: scratchFolder(),
    XDG_STATE_HOME: '',
    XDG_CACHE_HOME: '',
    TMPDIR: scratchFolder(),
  };
  const tree = treeFolder({ XDG_CACHE_HOME: join(env.HOME, '.cache') }, 'etcd');
  mkdirSync(join(tree, 'usr/bin'), { recursive: true });
  writeFileSync(join(tree, 'usr/bin/etcd'), '#!/bin/sh\necho etcd Version: 3.5.99', {
    mode: 0o755,
  });
  const folders = ['.cache/fencepost', '.local/state/fencepost'].map((one) => join(env.HOME, one));
  for (const folder of folders) mkdirSync(folder, { recursive: true });
  for (const folder of folders) chmodSync(folder, 0o500);
  const withoutPath = ['--map-user=54321', 'env', 'PATH=', process.execPath, program];
  const found = await start('unshare', [...withoutPath, 'lab', 'install', 'etcd'], env).ended;
  expect(found.stdout, found.stderr).toContain('3.5.99');

  const redis = findRedis(process.env);
  const withRedis = { ...env, ...redis?.env, FENCEPOST_LAB_REDIS: redis?.file ?? '' };
  const up = await asNamelessUser(withRedis, 'lab', 'up', 'redis');
  const down = await asNamelessUser(withRedis, 'lab', 'down');
  expect([up.code, down.code], up.stderr + down.stderr).toEqual([0, 0]);
});

test("finds the newest of Homebrew's PostgreSQL versions", () => {
  const prefix = scratchFolder();
  mkdirSync(join(prefix, 'opt'));
  for (const version of ['9.6', '17', '14']) {
    mkdirSync(join(prefix, version, 'bin'), { recursive: true });
    writeFileSync(join(prefix, version, 'bin/postgres'), '', { mode: 0o755 });
    symlinkSync(join(prefix, version), join(prefix, `opt/postgresql@${version}`));
  }
  expect(findPostgres({ HOMEBREW_PREFIX: prefix })?.file).toBe(join(prefix, '17/bin/postgres'));
});
