/** A program in its private network, among mocks. Each test has a network namespace around it, so a failure reaches nothing. */
import { readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { processIds, unlessGone } from '../../../src/base/platform/processes/proc-table.ts';
import { until } from '../../helpers/until.ts';
import { fixture, scratchFolder } from '../../helpers/app-harness.ts';
import { program, start } from '../../helpers/fencepost.ts';

const python = (name: string) => ['/usr/bin/python3', '-S', fixture(`private-network/${name}`)];
const ownNetwork = [
  ...(process.getuid?.() === 0 ? [] : ['--map-current-user', '--keep-caps']),
  '--net',
];

async function amongMocks(folder: string, command: readonly string[]) {
  const words = [...ownNetwork, 'env', '-C', folder, ...python('surround.py'), ...command];
  const { stdout, stderr } = await start('unshare', words, { XDG_STATE_HOME: folder }).ended;
  expect(stderr).toBe('');
  return JSON.parse(stdout) as { code: number; output: string; received: string[] };
}

function fencepostIn(folder: string, ...args: string[]) {
  return amongMocks(folder, [process.execPath, program, ...args]);
}

function testOf(spec: object, folder = scratchFolder()) {
  writeFileSync(join(folder, 'fencepost.app.yaml'), stringify(spec));
  return fencepostIn(folder, 'test', '--lab', '--fault', 'overlap');
}

const escaping = {
  version: 1,
  name: 'escape',
  app: { command: python('escape.py') },
  dependencies: { data: { type: 'redis', at: 'localhost:6379' } },
};

it('reaches all twelve mocks without a private network', async () => {
  const { received } = await amongMocks(scratchFolder(), python('escape.py'));
  expect(received).toHaveLength(12);
});

it('names every way out, lets nothing leave, and passes once each refusal is expected', async () => {
  const folder = scratchFolder();
  let refuseAddresses: string[] = [];
  for (;;) {
    const { code, output, received } = await testOf({ ...escaping, refuseAddresses }, folder);
    expect(received).toEqual([]);
    if (code === 0) break;
    const more = parse(/refuseAddresses: (.*)/.exec(output)?.[1] ?? '[]') as string[];
    expect([code, more.length > refuseAddresses.length], output).toEqual([3, true]);
    refuseAddresses = more;
  }
  expect(refuseAddresses.toSorted()).toEqual([
    join(folder, 'relative.sock'),
    join(folder, 'sockets/stream'),
    '198.51.100.7:7003',
    '198.51.100.7:7005',
    '[2001:db8::7]:7004',
    'localhost:7001',
    'localhost:7002',
    'localhost:7006',
    'localhost:7008',
    'pay.example.test:80',
  ]);
});

it('relays to the allowed addresses, and to no others', async () => {
  const folder = scratchFolder();
  const allowAddresses = ['198.51.100.7:*', 'localhost:7002', join(folder, 'sockets/stream')];
  const setup = [{ command: python('escape.py') }, { command: 'false' }];
  const refuseAddresses = [
    'localhost:7001',
    'localhost:7006',
    'localhost:7008',
    '198.51.100.7:7005',
  ].concat('[2001:db8::7]:*', 'pay.example.test:*', join(folder, 'relative.sock'));
  const { output, received } = await testOf(
    { ...escaping, setup, allowAddresses, refuseAddresses },
    folder,
  );
  expect(output).toContain('setup-failed');
  expect(received).toEqual(['tcp4', 'tcp6 loopback', 'unix']);
});

it('detects and convicts a service whose addresses and port are fixed', async () => {
  const folder = scratchFolder();
  const init = ['test', 'init', '--detect', '--trigger', 'POST http://localhost:8080/pay', '--'];
  const detected = await fencepostIn(folder, ...init, ...python('fixed-service.py'));
  expect(detected.code, detected.output).toBe(0);
  expect(parse(readFileSync(join(folder, 'fencepost.app.yaml'), 'utf8'))).toMatchObject({
    app: { port: 8080 },
    dependencies: {
      redis: { type: 'redis', at: 'cache.internal:6379' },
      payments: { type: 'http', at: 'payments.internal:8080' },
    },
  });
  const { code, output, received } = await fencepostIn(folder, 'test', '--lab', '--fail-fast');
  expect([code, received], output).toEqual([1, []]);
  expect(output).toMatch(/payments: POST \/charges[^]*payments: POST \/charges/);
});

it('exits 5 where namespaces are forbidden, and marks a test without isolation', async () => {
  const folder = scratchFolder();
  const app = { command: 'redis-cli -u "$URL" INCR work', env: { URL: '${data.url}' } };
  writeFileSync(
    join(folder, 'fencepost.app.yaml'),
    stringify({ ...escaping, app, dependencies: { data: { type: 'redis' } } }),
  );
  const forbid = 'echo 0 >/proc/sys/user/max_net_namespaces && exec "$@"';
  const restricted = [
    'unshare',
    '--map-root-user',
    'sh',
    '-c',
    forbid,
    'sh',
    process.execPath,
    program,
  ];
  const test = [...restricted, 'test', '--lab', '--fault', 'overlap', '-o', 'json'];
  const refused = await amongMocks(folder, test);
  expect([refused.code, refused.output]).toEqual([5, expect.stringContaining('--no-isolation')]);
  const { code, output } = await amongMocks(folder, [...test, '--no-isolation']);
  expect([code, output]).toEqual([
    0,
    expect.stringMatching(/"notChecked": \[\s*"[^"]*--no-isolation/),
  ]);
});

it('refuses fixed addresses without isolation', async () => {
  const folder = scratchFolder();
  writeFileSync(join(folder, 'fencepost.app.yaml'), stringify(escaping));
  const { code, received } = await fencepostIn(folder, 'test', '--lab', '--no-isolation');
  expect([code, received]).toEqual([5, []]);
});

it('leaves no process, mount or file of a network after kill -9', async () => {
  const folder = scratchFolder();
  // The step has no tag, no process group of the run, and a socket that needs a mount point.
  const command = 'env -i setsid sh -c "readlink /proc/self/ns/net >network; exec sleep 600"';
  const data = { type: 'redis', at: join(folder, 'redis.sock') };
  const spec = { ...escaping, dependencies: { data }, setup: [{ command }] };
  writeFileSync(join(folder, 'app.yaml'), stringify(spec));
  const words = [
    process.execPath,
    program,
    'test',
    join(folder, 'app.yaml'),
    '--lab',
    '--out',
    folder,
  ];
  const { child, ended } = start(
    'unshare',
    [...ownNetwork, 'sh', '-c', 'ip link set lo up; exec "$@"', 'sh', ...words],
    {
      XDG_STATE_HOME: folder,
      TMPDIR: folder,
      PATH: `${process.env.PATH}:/usr/sbin`,
    },
  );
  const network = await until(
    'the step runs',
    () => unlessGone(() => readFileSync(join(folder, 'network'), 'utf8').trim(), '') || false,
  );
  const traces = () => [
    ...processIds().filter(
      (pid) => unlessGone(() => readlinkSync(`/proc/${pid}/ns/net`), '') === network,
    ),
    ...readdirSync(folder).filter((name) => /^fencepost-net-|^redis\.sock/.test(name)),
  ];
  expect(traces()).toContain('redis.sock');
  child.kill('SIGKILL');
  await ended;
  await expect.poll(traces, { timeout: 60_000 }).toEqual([]);
  expect(readFileSync('/proc/self/mountinfo', 'utf8')).not.toContain(folder);
});
