/** The user's own statements with other topologies, protocols and workers, and their tutorial. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { parseDocument } from 'yaml';
import { workSystem } from '../../../src/systems/sql/mysql/resource/work.ts';
import { blocksOf, textOf } from '../../helpers/documents.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import {
  balanceMatches,
  conditional,
  noRows,
  notPassed,
  runStatements,
  tokenAtRead,
  useStatementFiles,
  works,
} from '../../helpers/own-statements.ts';
import { useLab } from '../../helpers/servers.ts';
import { startStaging } from '../../helpers/staging.ts';
import type { RunReport } from '../../../src/chaos/model/run-report.ts';

const fileOf = useStatementFiles();

test.each(['redis-sentinel', 'redis-cluster', 'redlock', 'sql', 'none'])(
  'every script runs on %s',
  async (column) => {
    expect(notPassed(await runStatements(fileOf(conditional), '--matrix', column))).toEqual([]);
  },
);

test.each([
  ['a strict comparison', { work: tokenAtRead('postgres', '<') }],
  [
    'a token from the resource',
    {
      work: tokenAtRead('postgres'),
      protocol: 'unfenced',
      lock: { name: 'w', lease: '2s', fence: 'resource' },
    },
  ],
])('%s survives a lost primary', async (_, keys) => {
  expect(notPassed(await runStatements(fileOf({ ...keys, faults: ['lose-primary'] })))).toEqual([]);
});

test.each(['postgres', 'mysql'])('one transaction needs a row lock on %s', async (database) => {
  const keys = { database, faults: ['pause'] };
  const plain = await runStatements(fileOf({ ...keys, work: works.oneTransaction }));
  expect(notPassed(plain)).toEqual(['pause-1-1b', 'pause-1b-1b', 'pause-1b-end', 'pause']);
  expect(notPassed(await runStatements(fileOf({ ...keys, work: works.rowLock })))).toEqual([]);
});

test('built-in invariants and renewal apply to generated scripts', async () => {
  const file = fileOf({
    work: tokenAtRead('postgres'),
    lock: { name: 'w', lease: '2s', renew: '500ms' },
    faults: ['pause', 'expiry', 'crash'],
    invariants: [
      balanceMatches,
      'no-stale-write-accepted',
      'no-foreign-release',
      'fence-strictly-grows',
    ],
  });
  expect(notPassed(await runStatements(file))).toEqual([]);
});

test.each([
  ['redis', ['lose-request', 'starve', 'clock-jump', 'remove-record', 'restart-empty']],
  ['etcd', ['cut', 'lose-reply', 'revoke-lease']],
  ['zookeeper', ['cut', 'lose-reply', 'expire-session']],
])('on %s, the optional faults %j are proven', async (column, faults) => {
  const report = await runStatements(fileOf({ ...conditional, faults }), '--matrix', column);
  expect(notPassed(report)).toEqual([]);
  expect(report.cells.flatMap(({ situation }) => situation?.fault ?? [])).toEqual(faults);
});

test('a script from --dry-run runs as hand-written steps', async () => {
  const file = fileOf({ work: tokenAtRead('postgres'), lock: { name: 'w', lease: '60s' } });
  const { stdout } = await fencepost(['run', file, '--lab', '--dry-run']);
  appendFileSync(
    file,
    stdout.split('\n\n').find((one) => one.includes('# shop.lose-primary ')) ?? '',
  );
  const report = await runStatements(file);
  expect(notPassed(report)).toEqual(['shop']);
  expect(report.cells[0]?.main?.invariants[0]?.rows).toEqual([{ balance: '10' }]);
  expect(report.cells[0]?.main?.advice).toContain('Both holders had token 1');
});

test('written steps run work that has too many orders', async () => {
  const padding = Array.from({ length: 8 }, () => Array.from({ length: 20 }, () => 'SELECT 1'));
  const work = ['UPDATE stock SET units = -1', ...padding];
  const invariants = [
    { sql: { name: 'stock', query: 'SELECT units FROM stock WHERE units < 0', rows: 0 } },
  ];
  const steps = [{ A: 'acquire' }, { A: 'work' }];
  expect((await runStatements(fileOf({ work, invariants, steps }))).exitCode).toBe(1);
});

test('a custom worker runs the statements', async () => {
  const program = fileURLToPath(
    new URL('../../../scenarios/workers/redis_py_worker.py', import.meta.url),
  );
  const worker = { command: ['/usr/bin/python3', program] };
  const file = fileOf({ work: works.noToken, protocol: 'unfenced', worker, faults: ['expiry'] });
  expect(notPassed(await runStatements(file))).toEqual(['expiry']);
});

test('an error of the second holder is inconclusive', async () => {
  const work = ['UPDATE stock SET units = 1 / (2 - ${attempt})'];
  const report = await runStatements(fileOf({ ...conditional, work, faults: ['crash'] }));
  expect(report.exitCode).toBe(3);
  expect(report.cells[0]?.problems.join()).toContain('division by zero');
});

test('work that outlasts its request is inconclusive, although it is half done', async () => {
  const [close, restock] = works.twoTransactions;
  const work = [close, "SELECT pg_sleep(60 * (${worker} = 'slow')::int)", restock];
  const steps = [{ slow: 'acquire' }, { slow: 'work' }];
  const report = await runStatements(fileOf({ work, workers: ['slow'], steps }), '--no-controls');
  expect(report.cells[0]?.main?.invariants[1]).toMatchObject({
    verdict: 'inconclusive',
    rows: [{ closed: '1', units: '0' }],
  });
});

test('an insert that checks for a duplicate fails if the lease ends before its commit', async () => {
  const work = ['INSERT INTO credit SELECT ${worker}, 1 WHERE NOT EXISTS (SELECT FROM credit)'];
  const invariants = [noRows('once', 'SELECT 1 FROM credit HAVING count(*) > 1')];
  const report = await runStatements(fileOf({ work, invariants, faults: ['pause'] }));
  expect(notPassed(report)).toEqual([
    'pause-1-commit-1',
    'pause-commit-1-commit-1',
    'pause-commit-1-end',
    'pause',
  ]);
});

test.each(['postgres', 'mysql'])(
  'an optional statement rejects nothing on %s',
  async (database) => {
    const invariants = [noRows('once', 'SELECT count(*) FROM credit HAVING count(*) > 1')];
    const exitCodeWith = async (comment: string) => {
      const work = [
        `SELECT 1 AS amount FROM wallet WHERE NOT EXISTS (SELECT 1 FROM credit) ${comment}`,
        'INSERT INTO credit VALUES (${worker}, coalesce(${amount}, 2))',
      ];
      return (await runStatements(fileOf({ database, work, invariants, faults: ['crash'] })))
        .exitCode;
    };
    expect([await exitCodeWith(''), await exitCodeWith('/* optional */')]).toEqual([0, 1]);
  },
);

test('a live Sentinel loses its counter, and is killed once more to confirm the violation', async ({
  onTestFinished,
}) => {
  const staging = await startStaging('sentinel');
  onTestFinished(() => staging.stop());
  await staging.permit(3_600_000);
  const file = fileOf({ work: tokenAtRead('postgres'), faults: ['lose-primary', 'failover'] });
  const context = [
    '--config',
    staging.writeConfig({ chaos: 'destructive' }),
    '--context',
    'staging',
  ];
  const args = ['run', file, ...context, '--allow', 'lose-primary', '--out', dirname(file)];
  const report = JSON.parse(
    (await fencepost([...args, '-o', 'json'], staging.env)).stdout,
  ) as RunReport;
  expect(notPassed(report)).toEqual([
    'lose-primary-1-2',
    'lose-primary-2-2',
    'lose-primary-2-end',
    'lose-primary',
  ]);
  expect(report.notApplicable).toMatchObject([{ scenario: 'shop.failover' }]);
  expect(staging.actions().filter((action) => action.startsWith('kill'))).toHaveLength(2);
  expect(await staging.isWhole()).toBe(true);
});

describe("the user's database", () => {
  const mysql = useLab({ system: 'mysql' });

  test('overrides the file, and serves one run at a time', async () => {
    const file = fileOf({ ...conditional, faults: ['crash'] });
    // The setup drops its own tables, so fencepost does not mark them as its own.
    const options = ['--resource', mysql.target, '--allow-writes', 'resource'];
    expect(notPassed(await runStatements(file, ...options))).toEqual([]);
    const database = await workSystem.open(mysql.target, 'user');
    const session = await database.openSession();
    await session.run([workSystem.reserveQuery]);
    await expect(runStatements(file, ...options)).rejects.toThrow('another run is using');
    await session.close();
    expect(await database.query('SELECT units FROM stock')).toEqual([{ units: '1' }]);
  });
});

test.each([
  [1, 1],
  [2, 0],
  [3, 1],
])('run %i of the guide exits %i with the lines shown', async (step, code) => {
  const blocks = blocksOf(textOf('docs/guides/own-statements.md'));
  const [work, output] = blocks.slice(2 * step);
  const file = fileOf({ work: [] });
  await fencepost(['run', 'init', '--file', file, '--force']);
  const scenario = parseDocument(readFileSync(file, 'utf8'));
  const keys = parseDocument(work?.lines.join('\n') ?? '');
  if (keys.has('work')) scenario.setIn(['resource', 'work'], keys.get('work'));
  else for (const key of ['protocol', 'resource']) scenario.set(key, keys.get(key));
  appendFileSync(
    join(dirname(file), 'setup.sql'),
    'ALTER TABLE wallet ADD leased_until timestamptz;',
  );
  writeFileSync(file, scenario.toString());
  const ran = await fencepost(['run', file, '--lab', '--out', join(dirname(file), 'runs')]);
  expect(ran.code).toBe(code);
  const withoutCount = (line: string): string =>
    line.replace(/\((?:\d+ orderings?|redis had .*)\)/, '(…)');
  expect(ran.stdout.split('\n').map(withoutCount)).toEqual(
    expect.arrayContaining(
      output?.lines.filter((line) => line.trim() !== '…').map(withoutCount) ?? [],
    ),
  );
});
