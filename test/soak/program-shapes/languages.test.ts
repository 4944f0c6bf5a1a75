import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { compileCuratorClient } from '../../contract/locks/real-clients/java.ts';
import { expectExit, fixture, mailer, pidLog, scratchFolder } from '../../helpers/app-harness.ts';

const oneTrial = ['--max-points', '1', '--max-pairs', '1', '--fail-fast'];

it.each([
  ['faulty', 1, 'violated'],
  ['fixed', 0, 'passed'],
])(
  'tests the %s JVM program with Curator and JDBC over TLS',
  async (variant, exitCode, outcome) => {
    const { file, args } = compileCuratorClient('CuratorPayout', scratchFolder())(variant);
    const spec = {
      version: 1,
      name: 'payout',
      app: {
        command: [file, ...args],
        env: { ZK_HOSTS: '${lock.hosts}', JDBC_URL: '${db.jdbcUrl}&sslmode=require' },
        maxPause: '100ms',
      },
      lock: { system: 'zookeeper' },
      dependencies: { db: { type: 'postgres' } },
      setup: [{ sql: { on: 'db', query: 'CREATE TABLE invoice AS SELECT 7 AS id, 0 AS payouts' } }],
      invariants: [
        { sql: { name: 'paid-once', on: 'db', query: 'SELECT payouts FROM invoice', value: 1 } },
      ],
    };
    const { trials } = await expectExit(
      exitCode,
      spec,
      '--max-points',
      '2',
      '--max-pairs',
      '1',
      '--fail-fast',
    );
    expect(trials.find(({ point }) => point.request.startsWith('UPDATE'))).toMatchObject({
      outcome,
      takeover: true,
    });
  },
);

it('pauses and stops a service behind npm start', async () => {
  const folder = scratchFolder();
  const scripts = { start: `node "${fixture('mailer.js')}" serve timers` };
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ scripts }));
  const log = pidLog();
  const app = {
    command: ['npm', 'start', '--prefix', folder, '--no-update-notifier'],
    mode: 'service',
    trigger: { http: 'http://127.0.0.1:${port}/', method: 'POST' },
  };
  const { trials } = await expectExit(
    0,
    mailer('', { app, env: { PID_FILE: log.file } }),
    '--natural-expiry',
    '--max-points',
    '2',
    '--max-pairs',
    '1',
  );
  expect(trials).toContainEqual(expect.objectContaining({ outcome: 'passed', expiry: 'natural' }));
  expect(await log.alive()).toEqual([]);
});

it('waits for a B that starts much more slowly than A', async () => {
  const app = { mode: 'service', b: { command: mailer('loop slow-start').app.command } };
  const { trials } = await expectExit(0, mailer('loop', { app }), ...oneTrial);
  expect(trials).toMatchObject([{ takeover: true }, { takeover: true }, { takeover: true }]);
});

it('names app.timeout if the start takes longer', async () => {
  const { problems } = await expectExit(3, mailer('slow-start', { app: { timeout: '1s' } }));
  expect(problems[0]?.hint).toContain('app.timeout');
});
