/** `run` with the user's own statements, from the file to the reports. */
import { appendFileSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { readEvidence } from '../../../src/release-gate/commands/checklist/saved-runs.ts';
import { eventSentence } from '../../../src/chaos/model/schedule-words.ts';
import { cellSchedule } from '../../../src/scenario-run/reports/timeline.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import {
  notPassed,
  runStatements,
  tokenAtRead,
  useStatementFiles,
  works,
  noRows,
} from '../../helpers/own-statements.ts';
import { codeSources } from '../../helpers/checklist.ts';
import type { RunEstimate } from '../../../src/scenario-run/plan/situation-groups.ts';
import { globSync } from 'tinyglobby';
import type { PointId } from '../../../src/locks/model/audit/point-ids.ts';

const writeFile = useStatementFiles();
/** The contract tests cover pauses. */
const fileOf: typeof writeFile = (keys) => writeFile({ maxPause: '0s', ...keys });

test('a crash between two transactions is in every report, and in the checklist', async () => {
  const file = fileOf({
    work: works.twoTransactions,
    protocol: 'none',
    faults: ['expiry', 'crash'],
  });
  const beside = (name: string): string => join(dirname(file), name);
  const report = await runStatements(file, '--junit', beside('r.xml'), '--summary', beside('r.md'));
  expect(notPassed(report)).toEqual(['crash-1', 'crash']);
  expect(report.exitCode).toBe(1);
  expect(report.cells[2]?.main).toMatchObject({
    invariants: [{ verdict: 'held' }, { verdict: 'violated', rows: [{ closed: '1', units: '0' }] }],
    statements: [
      { worker: 'A', fence: '1', statement: '1', outcome: 'committed' },
      { worker: 'B', fence: '2', statement: '1', outcome: 'rejected' },
    ],
  });
  // No lock service has granted anything.
  expect(report.cells.flatMap(({ main }) => main?.grants ?? [])).toEqual([]);
  expect(report.cells.at(-1)?.orders?.tokens).toEqual([]);
  const history = beside(`runs/latest/${report.cells[2]?.main?.folder ?? ''}/history.jsonl`);
  const lines = readFileSync(history, 'utf8').trim().split('\n');
  expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject([
    { kind: 'header' },
    { fault: 'crash', phase: 'begin' },
    { fault: 'crash', phase: 'end', evidence: [{ holds: true }] },
  ]);
  const saved = ['r.xml', 'r.md', 'runs/latest/report.html'].map((name) =>
    readFileSync(beside(name), 'utf8'),
  );
  const { stdout } = await fencepost(['report', beside('runs/latest')]);
  for (const text of [stdout, ...saved])
    for (const part of ['A crashes', 'units = 0', 'one transaction']) expect(text).toContain(part);

  const states = async (point: PointId) =>
    codeSources(point, await readEvidence(beside('runs'), [], []))
      .map(({ state }) => state)
      .join();
  expect(await states('fault-tests')).toBe('ok,ok,contradicted,missing');
  expect(await states('fence-checked')).toBe('missing');
  expect(await states('ttl')).toBe('ok');
  appendFileSync(beside('setup.sql'), 'DELETE FROM credit;');
  expect(await states('ttl')).toBe('stale');
});

test('each fault is injected once, and its first violation once more', async () => {
  const file = fileOf({ work: tokenAtRead('postgres'), faults: ['pause', 'lose-primary'] });
  const report = await runStatements(file);
  expect(notPassed(report)).toEqual([
    'lose-primary-1-2',
    'lose-primary-2-2',
    'lose-primary-2-end',
    'lose-primary',
  ]);
  expect(report.cells.slice(-2).map(({ orders }) => orders)).toMatchObject([
    { tokens: ['1', '2'], count: 509, violated: 0, isExhaustive: true },
    { tokens: ['1', '1'], count: 509, firstViolation: { confirmation: 'confirmed' } },
  ]);
  const histories = globSync('**/history.jsonl', {
    cwd: join(dirname(file), 'runs', report.runId),
  });
  expect(histories.map(dirname).sort()).toEqual([
    'shop.in-turn-redis',
    'shop.lose-primary-redis',
    'shop.lose-primary-redis/confirmation',
    'shop.pause-redis',
  ]);
  const [replayed, confirmed] = ['shop.lose-primary-2-end', 'shop.lose-primary'].map((name) =>
    cellSchedule(report.cells.find(({ scenario }) => scenario === name) ?? {})
      .lines.map(({ actor, text }) => eventSentence(actor, text))
      .join('\n'),
  );
  for (const timeline of [replayed, confirmed])
    expect(timeline).toMatch(
      /A: acquired.*A: 1: UPDATE wallet SET fence = 1 .*servers: lose-primary.*B: acquired.*B: 2a: .*A: 2a: .*A: tried to release/s,
    );
  const { stdout } = await fencepost(['report', join(dirname(file), 'runs/latest'), '-o', 'html']);
  expect(stdout).toMatch(/<\/h1>\s*<div class="timeline">/);
});

test('the default faults wait for a long lease side by side', async () => {
  const file = fileOf({ work: works.rowLock, lock: { name: 'wallet/1', lease: '15s' } });
  const { cells, runId } = await runStatements(file);
  const spans = ['pause', 'expiry', 'crash', 'lose-replica'].map((fault) => {
    const { main } = cells.find(({ scenario }) => scenario === `shop.${fault}`) ?? {};
    const history = join(dirname(file), 'runs', runId, main?.folder ?? '', 'history.jsonl');
    const savedMs = statSync(history).mtimeMs;
    return { startedMs: savedMs - (main?.tookMs ?? NaN), savedMs };
  });
  expect(Math.max(...spans.map(({ startedMs }) => startedMs))).toBeLessThan(
    Math.min(...spans.map(({ savedMs }) => savedMs)),
  );
});

test('a violation that the real fault does not repeat is inconclusive', async () => {
  // Only a whole execution has a lock. The quotes hide that this check looks for it.
  const script = 'test ! -d runs || printenv FENCEPOST_"LOCK"';
  const invariants = [{ command: { name: 'differs', run: ['sh', '-c', script], when: ['after'] } }];
  const file = fileOf({ work: ['SELECT 1'], invariants, faults: ['crash'] });
  const { cells, exitCode } = await runStatements(file);
  expect(cells.at(-1)?.orders?.firstViolation?.confirmation).toBe('contradicted');
  expect(exitCode).toBe(3);
});

test('`during` sees the state between two commits, and does not wait for a locked table', async () => {
  const work = [['LOCK TABLE stock', 'UPDATE stock SET units = -1'], 'UPDATE stock SET units = 0'];
  const query = 'SELECT units FROM stock WHERE units < 0';
  const invariants = [{ sql: { name: 'stock', query, rows: 0, when: ['during'] } }];
  const report = await runStatements(
    fileOf({ work, invariants, protocol: 'none', faults: ['crash'] }),
  );
  expect(report.cells[0]).toMatchObject({
    outcome: 'failed',
    orders: { firstViolation: { confirmation: 'confirmed' } },
  });
});

test('the deadline ends a statement that never returns', async () => {
  const report = await runStatements(
    fileOf({ work: ['SELECT pg_sleep(3600)'], protocol: 'none' }),
    '--deadline',
    '5s',
  );
  expect(report.exitCode).toBe(3);
  expect(report.cells[0]?.reasons).toEqual(['ended-early']);
});

test('work with more than 20,000 orders is planned with fewer', async () => {
  const work = Array.from({ length: 8 }, () =>
    Array.from({ length: 20 }, () => 'DELETE FROM credit'),
  );
  const { code, stdout } = await fencepost([
    'run',
    fileOf({ work, faults: ['expiry'] }),
    '--lab',
    '--dry-run',
    '-o',
    'json',
  ]);
  expect(code).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ estimate: { faults: [{}, { isExhaustive: false }] } });
});

test('settings add few orders', async () => {
  const ordersOf = async (first: string) => {
    const file = fileOf({ work: [[first, first, 'DELETE FROM credit']], faults: ['expiry'] });
    const { stdout } = await fencepost(['run', file, '--lab', '--dry-run', '-o', 'json']);
    return (JSON.parse(stdout) as { estimate: RunEstimate }).estimate.faults[1]?.orders ?? NaN;
  };
  expect(await ordersOf('SET LOCAL lock_timeout = 1')).toBeLessThan(
    (await ordersOf('SELECT 1')) / 4,
  );
});

test('without a lock, a violation in the control is no pass', async () => {
  const steps = [{ A: 'acquire' }, { A: 'work' }];
  const report = await runStatements(fileOf({ work: works.noToken, protocol: 'none', steps }));
  expect(report).toMatchObject({
    exitCode: 3,
    cells: [{ column: 'none', controls: [{ result: 'inconclusive' }] }],
  });
});

test.each([
  [{ work: ['SELECT ${fense}'] }, /shop.yaml:8:7: .*fense/],
  [{ work: { all: ['SELECT 1'] } }, /operation's name/],
  [{ work: { pay: ['SELECT ${fense}'] } }, /shop.yaml:9:9: statement pay.1 /],
  [{ protocol: 'unfenced' }, /has no token/],
  [{ steps: [{ A: { work: 3 } }] }, /shop.yaml:\d+:\d+: .*3/],
  [{ invariants: ['fence-strictly-grows'] }, /no invariant checks your data/],
  [{ invariants: [{ sql: { query: 'SELECT a', 'b FROM t': null } }] }, /a comma ends the query/],
  [{ faults: ['change-leader'] }, /no fault that can run on redis/],
])('refuses %j without a server', async (keys, message) => {
  const ran = await fencepost([
    'run',
    fileOf({ work: works.tokenAtWrite, ...keys }),
    '--lab',
    '--dry-run',
  ]);
  expect(ran.stderr).toMatch(message);
  expect(ran.code).toBe(2);
});

test('refuses the database of a production context', async () => {
  const file = fileOf({ work: works.tokenAtWrite });
  const config = ['--config', join(dirname(file), 'config.yaml')];
  const url = 'postgres://app@db.invalid/shop';
  expect((await fencepost(['context', 'add', 'prod', url, '--production', ...config])).code).toBe(
    0,
  );
  const ran = await fencepost(['run', file, '--lab', '--resource', url, '--dry-run', ...config]);
  expect(ran.stderr).toContain('marked as production');
  expect(ran.code).toBe(2);
});

test('init keeps an existing setup file', async () => {
  const folder = dirname(fileOf({ work: [], setup: 'mine' }));
  expect(await fencepost(['run', 'init', '--file', join(folder, 'new.yaml')])).toMatchObject({
    code: 2,
  });
  expect(readFileSync(join(folder, 'setup.sql'), 'utf8')).toBe('mine');
});

test('an operation that needs another one first is also the victim, end to end', async () => {
  const work = {
    place: ['INSERT INTO orders SELECT 2, 0 WHERE NOT EXISTS (SELECT 1 FROM orders WHERE id = 2)'],
    close: [
      'UPDATE orders SET closed = 1 WHERE id = 2 AND closed = 0',
      'UPDATE stock SET units = units + 1',
    ],
  };
  const invariants = [
    noRows('stock', 'SELECT 1 FROM orders o, stock WHERE o.id = 2 AND closed <> units'),
  ];
  const report = await runStatements(fileOf({ work, invariants, faults: ['crash'] }));
  expect(notPassed(report)).toEqual(['crash']);
  expect(report.cells.at(-1)?.orders).toMatchObject({
    dependent: [],
    firstViolation: { confirmation: 'confirmed' },
  });
});

test('no secret of a row, a statement or a command is saved, and the plan can be repeated', async () => {
  const file = fileOf({
    setup: `CREATE TABLE account (balance int, api_token text, profile json, lock_token text);
      INSERT INTO account VALUES (10, 'Planted' || 1, '{"apiKey": "Planted2"}', 'Owner7Token');`,
    work: [
      "SELECT api_token FROM account WHERE balance >= 10 AND api_token <> 'Planted3'",
      'UPDATE account SET balance = balance - 10 WHERE api_token = ${api_token}',
    ],
    invariants: [
      noRows('no-overdraft', 'SELECT *, lock_token AS owner FROM account WHERE balance < 0'),
      { command: { name: 'ping', run: ['true', '--token', 'Planted4'] } },
    ],
    protocol: 'none',
    faults: ['expiry'],
  });
  const summary = join(dirname(file), 'summary.md');
  const report = await runStatements(file, '--summary', summary);
  expect(report.exitCode).toBe(1);
  expect(JSON.stringify(report)).toContain('"api_token":"***"');
  expect(JSON.stringify(report)).toContain('Owner7Token');
  const folder = join(dirname(file), 'runs', report.runId);
  for (const saved of [summary, ...globSync('**', { cwd: folder, absolute: true, dot: true })]) {
    expect(readFileSync(saved, 'utf8'), saved).not.toMatch(/Planted\d/);
    expect(statSync(saved).mode & 0o777, saved).toBe(0o600);
  }
  expect(statSync(folder).mode & 0o777).toBe(0o700);
  const replay = await fencepost([
    'run',
    '--plan',
    join(folder, 'plan.json'),
    '--lab',
    '--dry-run',
  ]);
  expect(replay.code, replay.stderr).toBe(0);
  expect(replay.stdout).not.toMatch(/Planted\d/);
});
