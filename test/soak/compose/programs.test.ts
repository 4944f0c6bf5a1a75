import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fixture, mailer } from '../../helpers/app-harness.ts';
import { appFile, payoutJob } from '../../helpers/live-runs.ts';
import { compose, useEngine } from '../../helpers/compose-runs.ts';
import { fewTrials } from '../size.ts';

const { docker, expectExit, expectIn, newFolder, startIn } = useEngine();
const deposit = [process.execPath, fixture('mysql-deposit.js')];

it('detects a program, and finds its lost update on MySQL 8.4', async () => {
  const folder = newFolder();
  writeFileSync(join(folder, '.env.example'), 'DATABASE_URL=mysql://shop@mysql:3306/orders\n');
  const detect = ['test', 'init', '--detect', '--setup', `${deposit.join(' ')} migrate`];
  const { stdout } = await expectIn(
    folder,
    0,
    ...detect,
    ...compose('databases'),
    '--',
    ...deposit,
    'faulty',
  );
  expect(stdout).toContain('fencepost test --compose');
  const { findings, output } = await expectIn(folder, 1, 'test', ...compose('databases'));
  expect(findings).toMatchObject([{ invariant: 'same-as-serial' }]);
  expect(output).toMatch(/MySQL 8\.4.*Lost update/s);
});

it.each([
  ['lose-primary', 'sentinel', 'faulty', 1, ['--fail-fast']],
  ['partition', 'sentinel', 'faulty', 1, ['--fail-fast']],
  ['lose-primary', 'replicas', 'fixed', 0, fewTrials],
] as const)(
  'injects %s into %s under the %s job',
  async (...[fault, file, version, exitCode, limit]) => {
    const job = payoutJob({ folder: newFolder() }, version);
    const { trials = [] } = await expectExit(
      exitCode,
      'test',
      job,
      '--fault',
      fault,
      ...limit,
      ...compose(file, 'databases'),
    );
    expect(trials.length).toBeGreaterThan(0);
  },
);

/** On a bridge network, where 127.0.0.1 is not this machine. */
function inContainer(command: string[]) {
  const mounts = [
    '/usr',
    '/lib',
    '/lib64',
    process.execPath,
    join(fixture(''), '../../..'),
  ].flatMap((path) => ['-v', `${path}:${path}:ro`]);
  const variables = ['LOCK_URL', 'LOCK_HOSTS', 'MAIL_URL', 'LEASE_MS', 'DATABASE_URL'].flatMap(
    (name) => ['-e', name],
  );
  return [
    'docker',
    'run',
    '--rm',
    '--name',
    '${container}',
    '--network',
    'own',
    ...mounts,
    ...variables,
    'localhost/host',
    ...command,
  ];
}

const container = {
  pause: 'docker pause ${container}',
  resume: 'docker unpause ${container}',
  stop: 'docker rm -f ${container}',
  proxyAddress: '10.89.9.1',
};

async function withBridge(work: () => Promise<void>) {
  await docker('network', 'create', '--subnet', '10.89.9.0/24', 'own');
  await work().finally(() => docker('network', 'rm', 'own'));
}

it.each([
  ['faulty', 1],
  ['fixed', 0],
])('migrates in the image, and tests its %s job on MySQL 8.4', (version, exitCode) =>
  withBridge(async () => {
    const file = appFile(newFolder(), {
      version: 1,
      name: 'deposit',
      app: {
        command: inContainer([...deposit, version]),
        container,
        env: { DATABASE_URL: '${db.url}' },
      },
      dependencies: { db: { type: 'mysql' } },
      prepare: [{ command: inContainer([...deposit, 'migrate']) }],
      invariants: [{ serial: { name: 'same-as-serial' } }],
    });
    const { findings } = await expectExit(
      exitCode,
      'test',
      file,
      '--no-isolation',
      '--fail-fast',
      ...compose('databases'),
    );
    expect(findings).toHaveLength(exitCode);
  }),
);

function containedMailer(leaseMs: number) {
  const command = inContainer(mailer('flag no-key').app.command);
  return appFile(
    newFolder(),
    mailer('', { app: { command, container }, env: { LEASE_MS: leaseMs } }),
  );
}

it.each(['pause', 'crash'])('finds a violation in a container under %s', (fault) =>
  withBridge(async () => {
    const { findings } = await expectExit(
      1,
      'test',
      containedMailer(5000),
      '--no-isolation',
      '--lab',
      '--fault',
      fault,
      '--fail-fast',
    );
    expect(findings).toMatchObject([{ invariant: 'one-mail' }]);
  }),
);

it('removes a paused container after SIGKILL', () =>
  withBridge(async () => {
    const patiently = { timeout: 120_000, interval: 300 };
    const { child } = startIn(
      newFolder(),
      'test',
      containedMailer(60_000),
      '--no-isolation',
      '--lab',
      '--natural-expiry',
    );
    await expect
      .poll(() => docker('ps', '--quiet', '--filter', 'status=paused'), patiently)
      .not.toBe('');
    child.kill('SIGKILL');
    await expect.poll(() => docker('ps', '--all', '--format', '{{.Names}}'), patiently).toBe('');
  }));
