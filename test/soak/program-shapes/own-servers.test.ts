/** `type: process`, with a small server and with RabbitMQ. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { readProcesses } from '../../../src/base/platform/processes/pause-evidence.ts';
import { taggedProcesses } from '../../../src/base/platform/processes/tagged-processes.ts';
import { pythonWith } from '../../contract/locks/real-clients/python.ts';
import {
  allSavedText,
  expectExit,
  fixture,
  scratchFolder,
  startTest,
} from '../../helpers/app-harness.ts';
import { fewTrials } from '../size.ts';

interface ServerEvent {
  readonly type: string;
  readonly ticket?: number;
  readonly pid: number;
  readonly dir: string;
}

const token = 'maple-comet-88';
const script = (...args: string[]) => [process.execPath, fixture('ticket-server.js'), ...args];
const serve = script('serve', '${tickets.dir}', '${tickets.port}', '${tickets.port.other}');
const client = (role: string, ...args: string[]) => script(role, '${tickets.port}', ...args);

function tickets(server: object = {}, app: object = {}, rest: object = {}) {
  const file = join(scratchFolder(), 'events');
  writeFileSync(file, '');
  const events = (type?: string) =>
    (readFileSync(file, 'utf8').match(/.+/g) ?? [])
      .map((line) => JSON.parse(line) as ServerEvent)
      .filter((one) => type === undefined || one.type === type);
  const spec = {
    version: 1,
    name: 'tickets',
    app: {
      command: client('job'),
      env: { EVENT_FILE: file, MAIL_URL: '${mail.url}', PORT: '${port}', APP_SETTING: 'set' },
      ...app,
    },
    dependencies: {
      mail: { type: 'http' },
      tickets: {
        type: 'process',
        command: serve,
        env: { EVENT_FILE: file, API_TOKEN: token },
        ...server,
      },
    },
    invariants: [{ serial: { name: 'same-as-serial' } }],
    ...rest,
  };
  const leftovers = async () => [
    ...(await readProcesses(events('start').map(({ pid }) => ({ pid })))),
    ...events('start').filter(({ dir }) => existsSync(dir)),
  ];
  return { spec, events, leftovers, taken: () => new Set(events('work').map((one) => one.ticket)) };
}

describe('a small server', () => {
  it('starts empty on the same ports for each run, and only "setup" fills it', async () => {
    const take = { command: client('take') };
    const { spec, events, leftovers, taken } = tickets(
      {},
      {},
      { prepare: [take, take], setup: [take] },
    );
    const report = await expectExit(0, spec);
    expect(taken()).toEqual(new Set([2, 3]));
    const starts = events('start').map((one) => ({ ...one, pid: 0 }));
    expect(starts.length).toBeGreaterThan(report.trials.length);
    expect(starts).toEqual(starts.map(() => ({ ...starts[0], files: [], APP_SETTING: undefined })));
    expect(await leftovers()).toEqual([]);
    expect(report.gapTexts.filter((line) => /"tickets"|127\.0/.test(line))).toHaveLength(1);
    const logs = join(report.out, 'latest/dependencies');
    expect(readdirSync(logs)).toHaveLength(1);
    expect(allSavedText(logs)).toContain('serving with');
    expect(allSavedText(report.out)).not.toContain(token);
  });

  it('keeps schedules from being skipped as equivalent', async () => {
    const python = pythonWith({ module: 'psycopg', debian: 'python3-psycopg', pypi: 'psycopg' });
    const code =
      'import psycopg, sys\ndb = psycopg.connect(sys.argv[1], autocommit=True)\nfor s in sys.argv[2:]: db.execute(s)';
    const command = [
      python,
      '-c',
      code,
      '${db.url}',
      'SELECT * FROM a',
      'SELECT n FROM a',
      'UPDATE b SET n = n + 1',
    ];
    const query = 'CREATE TABLE a AS SELECT 0 AS n; CREATE TABLE b AS SELECT 0 AS n';
    const { spec } = tickets({}, { command, env: {} }, { prepare: [{ sql: { on: 'db', query } }] });
    const db = { type: 'postgres' };
    const observed = await expectExit(0, { ...spec, dependencies: { db } });
    const mixed = await expectExit(0, {
      ...spec,
      dependencies: { db, tickets: spec.dependencies.tickets },
    });
    expect(observed.equivalent?.count).toBeGreaterThan(0);
    expect(mixed.equivalent?.count ?? 0).toBe(0);
    expect(mixed.trials.length).toBeGreaterThan(observed.trials.length);
  });

  it.each(['', 'announce'])('is reset for a service that keeps running (%s)', async (variant) => {
    const { spec, events, taken } = tickets(
      { reset: client('reset'), ready: client('take') },
      { command: client('web', variant), mode: 'service', trigger: 'POST /' },
    );
    const { trials } = await expectExit(0, spec);
    expect(trials.some(({ instances }) => instances.some(({ reused }) => reused))).toBe(true);
    expect(
      events()
        .slice(0, 3)
        .map(({ type }) => type),
    ).toEqual(['start', 'take', 'reset']);
    expect([events('start').length, taken()]).toEqual([1, new Set([1, 2])]);
  });

  it('makes no two operations conflict, and the report says that it was not observed', async () => {
    const { spec } = tickets(
      { reset: client('reset') },
      { command: client('web'), mode: 'service', operations: { a: 'POST /a', b: 'POST /b' } },
    );
    const { operations = [], gapTexts } = await expectExit(0, spec, '--max-pairs', '0');
    expect(operations.map(({ outcome }) => outcome)).toEqual([
      'passed',
      'no-conflict',
      'no-conflict',
      'passed',
    ]);
    expect(gapTexts.join()).toContain('was not observed');
  });

  it('runs once for each of --jobs', async () => {
    const { spec, events, taken, leftovers } = tickets({ reset: client('reset') });
    await expectExit(0, spec, '--jobs', '2');
    expect([events('start').length, taken(), await leftovers()]).toEqual([2, new Set([1, 2]), []]);
  });

  it.each([
    ['exits at once', { command: 'echo bad option; exit 4' }, 'service-failed', 'bad option'],
    ['does not exist', { command: ['./no-such-server'] }, 'service-failed', 'no-such-server'],
    ['never listens', { command: 'echo loading; sleep 60' }, 'service-failed', 'loading'],
    ['is never ready', { ready: 'echo not yet; false' }, 'service-failed', 'not yet'],
    ['crashes', { command: [...serve, 'crash'] }, 'service-failed', 'out of tickets'],
    ['cannot be reset', { reset: 'echo denied; false' }, 'setup-failed', 'denied'],
  ])('gives no verdict if it %s', async (_, server, code, output) => {
    const { spec, leftovers } = tickets(server, { timeout: '5s' });
    const { codes, stdout } = await expectExit(3, spec);
    expect([codes, stdout]).toEqual([[code], expect.stringContaining(output)]);
    expect(await leftovers()).toEqual([]);
  });

  it.each(['SIGINT', 'SIGKILL'] as const)('is removed after %s', async (signal) => {
    const { spec, events, leftovers } = tickets({}, { command: 'sleep 60' });
    const { child, ended } = startTest(spec);
    await expect.poll(() => events('start'), { timeout: 30_000 }).toHaveLength(1);
    expect(await leftovers()).toHaveLength(2);
    child.kill(signal);
    await ended;
    // The watchdog runs "heal".
    if (signal === 'SIGKILL') await expect.poll(leftovers, { timeout: 30_000 }).toEqual([]);
    expect(await leftovers()).toEqual([]);
  });

  it('is in the plan, and does not start for it', async () => {
    const { spec, events } = tickets();
    const { code, stdout } = await startTest(spec, '--dry-run', '-o', 'json').ended;
    const { servers } = JSON.parse(stdout) as { servers: string[] };
    expect([code, events()]).toEqual([0, []]);
    expect(servers).toEqual(['mail: HTTP stub', expect.stringMatching(/^tickets: .*not observed/)]);
  });
});

describe('RabbitMQ', () => {
  function deposits(variant: string) {
    if (!existsSync('/usr/lib/rabbitmq/bin/rabbitmq-server'))
      throw new Error('RabbitMQ is missing: run apt-get install rabbitmq-server');
    const python = pythonWith({
      module: 'pika, psycopg',
      debian: 'python3-pika python3-psycopg',
      pypi: 'pika psycopg',
    });
    const text = readFileSync(fixture('rabbitmq/fencepost.app.yaml'), 'utf8')
      .replaceAll('[python3, deposits.py', `[${python}, ${fixture('rabbitmq/deposits.py')}`)
      .replace('consume]', `consume, ${variant}]`);
    return parse(text) as object;
  }

  it.each([
    ['racy', 1],
    ['atomic', 0],
  ])('decides the %s consumer, and leaves no process', async (variant, exitCode) => {
    const { trials, codes, runId, gapTexts } = await expectExit(
      exitCode,
      deposits(variant),
      ...(exitCode === 0 ? fewTrials : ['--fail-fast']),
    );
    expect(codes).toEqual([]);
    expect(gapTexts.join()).toContain('"mq"');
    expect(trials.at(-1)?.outcome).toBe(exitCode === 0 ? 'passed' : 'violated');
    await expect.poll(() => taggedProcesses(`${runId}/`)).toEqual([]);
  });
});
