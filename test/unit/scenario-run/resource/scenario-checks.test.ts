/** Tests custom invariants with real commands and a real HTTP server. */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CustomChecks } from '../../../../src/scenario-run/resource/scenario-checks.ts';
import { parseScenario } from '../../../../src/scenario-run/file/schema.ts';
import { invariantLevels } from '../../../../src/scenario-run/invariants/registry.ts';
import { UsageError } from '../../../../src/base/domain/errors.ts';
import { catalog } from '../../../helpers/chaos.ts';

const text = (invariant: string): string => `name: own
title: An invariant of one's own
version: 1
protocol: fenced
lock: { name: l, lease: 2s }
resource: { kind: orders }
workers: [A]
steps: [{ A: acquire }]
invariants:
  - ${invariant}
`;

let web: Server;
let url: string;
beforeAll(async () => {
  web = createServer((request, response) => {
    response.writeHead(request.url === '/down' ? 503 : 200).end();
  });
  await new Promise<void>((resolve) => web.listen(0, '127.0.0.1', resolve));
  url = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
});
afterAll(() => {
  web.close();
});

const row = { n: '3' };

function customChecks(invariant: string): CustomChecks {
  const scenario = parseScenario(text(invariant), `${tmpdir()}/own.yaml`, invariantLevels, catalog);
  return new CustomChecks(scenario, {
    query: (sql) =>
      sql === 'bad'
        ? Promise.reject(new UsageError('the database refused the query', { code: 'bad-query' }))
        : Promise.resolve(sql === 'none' ? [] : [row, row]),
    env: { FENCEPOST_LOCK: 'l' },
    signal: new AbortController().signal,
  });
}

async function verdictOf(invariant: string): Promise<string> {
  const asked = customChecks(invariant);
  await asked.run('after', 'at the end');
  return asked.results().map(({ verdict, note }) => `${verdict}: ${note}`)[0] ?? 'none';
}

describe('a custom invariant', () => {
  test.each([
    ['sql: { name: x, query: some, rows: 2 }', /^held/],
    [
      'sql: { name: x, query: some, rows: 0 }',
      /^violated: at the end: the query returned 2 rows, not 0 \(n = 3; n = 3\)$/,
    ],
    ['sql: { name: x, query: some, value: 3 }', /^held/],
    [
      'sql: { name: x, query: some, value: "4" }',
      /^violated: at the end: the query returned "3", not "4"$/,
    ],
    ['sql: { name: x, query: none, value: 3 }', /^violated: at the end: the query returned no row/],
    ['sql: { name: x, query: bad, rows: 0 }', /^inconclusive: .*refused the query/],
    ['command: { name: x, run: [sh, -c, "test -n $FENCEPOST_LOCK"] }', /^held/],
    ['command: { name: x, run: [sh, -c, "exit 4"], exit: 4 }', /^held/],
    ['command: { name: x, run: [sh, -c, "echo oh >&2; exit 4"] }', /exit 4, not 0 ⟦oh⟧$/],
    ['command: { name: x, run: [no-such-program-here] }', /^inconclusive: .*no such file/],
    ['http: { name: x, url: "URL/" }', /^held/],
    ['http: { name: x, url: "URL/down" }', /^violated: at the end: status 503, not 200$/],
    ['http: { name: x, url: "http://127.0.0.1:9/" }', /^inconclusive: /],
    ['sql: { name: x, query: some, rows: 2, when: [before] }', /^not-exercised/],
  ])('%s gives the expected verdict', async (invariant, wanted) => {
    expect(await verdictOf(invariant.replace('URL', url))).toMatch(wanted);
  });

  test('must hold before the run to establish a steady state', async () => {
    const wrong = customChecks('sql: { name: x, query: some, rows: 0 }');
    expect(await wrong.steadyState()).toEqual([
      'a check failed before any fault was injected: x: the query returned 2 rows, not 0 (n = 3; n = 3)',
    ]);
    expect(await customChecks('sql: { name: x, query: some, rows: 2 }').steadyState()).toEqual([]);
  });

  test('is violated by a single failed check during the run', async () => {
    const one = customChecks('sql: { name: x, query: some, rows: 0, when: [during] }');
    await one.run('during', 'after step A-acquire');
    await one.run('after', 'at the end');
    expect(one.results()).toMatchObject([
      {
        verdict: 'violated',
        exercised: 1,
        note: 'after step A-acquire: the query returned 2 rows, not 0 (n = 3; n = 3)',
      },
    ]);
  });

  test.each([
    ['sql: { name: x, query: some }', 'rows'],
    ['sql: { name: x, query: some, rows: 1, value: 2 }', 'specify either rows'],
    ['progress\n  - sql: { name: progress, query: some, rows: 1 }', 'two invariants'],
    ['http: { name: x, url: "ftp://h/" }', 'must be a URL'],
    ['comand: { name: x, run: [sh] }', 'unknown invariant'],
  ])('%s is rejected', (invariant, word) => {
    expect(() => customChecks(invariant)).toThrow(word);
  });
});
