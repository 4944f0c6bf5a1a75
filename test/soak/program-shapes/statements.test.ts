/** How the statements of a program are classified and reported. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { channelText } from '../../../src/chaos/model/trial-names.ts';
import { expectExit, fixture, pointId } from '../../helpers/app-harness.ts';

const schema = `CREATE TABLE t (id serial, name text, at timestamp);
  CREATE FUNCTION total() RETURNS int STABLE LANGUAGE sql AS 'SELECT 1';
  CREATE FUNCTION age(text) RETURNS void LANGUAGE sql AS 'DELETE FROM t'`;

function program(statements: readonly string[], rest: object = {}) {
  return {
    version: 1,
    name: 'statements',
    app: {
      command: [process.execPath, fixture('statements.js'), ...statements],
      env: { DATABASE_URL: '${db.url}' },
    },
    dependencies: { db: { type: 'postgres' } },
    prepare: [{ sql: { on: 'db', query: schema } }],
    invariants: [{ sql: { name: 'any', on: 'db', query: 'SELECT 1', rows: 1 } }],
    ...rest,
  };
}

it('takes a query for a read if it calls only pure built-in functions', async () => {
  const reads = [
    'SELECT COUNT(DISTINCT(id)) FROM t',
    '(SELECT id FROM t) UNION (SELECT id FROM t)',
    "SELECT lower(name), date_trunc('day', at), EXTRACT(YEAR FROM at), random() FROM t",
    'SELECT json_agg(id) FILTER (WHERE id > 0), ROW_NUMBER() OVER (ORDER BY (1)) FROM t',
    'SELECT CASE WHEN (a > id) THEN (a) END FROM t, (VALUES (1)) AS "v"("a")',
  ];
  const writes = [
    "SELECT nextval('t_id_seq')",
    "SELECT pg_advisory_xact_lock(hashtext('a'))",
    "SELECT set_config('a.b', name, false) FROM t",
    "SELECT pg_notify('a', lower('b'))",
    'SELECT total()',
    "SELECT age('a'::text)",
    'SELECT lower(name) FROM t FOR UPDATE',
    "INSERT INTO t (name) VALUES (lower('a'))",
  ];
  const { planned } = await expectExit(0, program([...reads, ...writes]), '--list');
  const requests = planned.filter(({ point }) => point.isCommit !== true);
  expect(requests.map(({ point }) => point.writes)).toEqual([
    ...reads.map(() => false),
    ...writes.map(() => true),
  ]);
});

it("labels the statements for data in the lock's database, and keeps their IDs", async () => {
  const insert = 'INSERT INTO t DEFAULT VALUES';
  const { app } = program(['SELECT pg_advisory_lock(1)', insert, 'SELECT pg_advisory_unlock(1)']);
  const spec = program([], {
    app: { ...app, env: { DATABASE_URL: '${lock.url}' } },
    lock: { system: 'postgres' },
    dependencies: {},
    prepare: [{ sql: { on: 'lock', query: schema } }],
    invariants: [],
  });
  const { points } = await expectExit(0, spec, '--list');
  expect(points.map(channelText)).toEqual(['database', 'lock server']);
  expect(points[0]).toMatchObject({ id: pointId(insert), channel: 'lock' });
});

function insertingProgram(violatedIf: string) {
  const query = `SELECT 1 FROM t HAVING ${violatedIf}`;
  const invariants = [{ sql: { name: 'few', on: 'db', query, rows: 0 } }];
  return program(['INSERT INTO t DEFAULT VALUES'], { invariants });
}

it('cannot judge an invariant that fails after one run', async () => {
  const { problems, codes } = await expectExit(3, insertingProgram('count(*) > 0'));
  expect(codes).toEqual(['baseline-violation']);
  expect(problems[0]?.message).toContain('few is violated after A ran alone');
});

it('convicts a program whose invariant fails only after the second run', async () => {
  const { findings } = await expectExit(1, insertingProgram('count(*) > 1'));
  expect(findings.map(({ cause }) => cause?.code)).toEqual(['repeated-work']);
});

it('takes the place of a marked step from its comment, and writes SARIF', async () => {
  const statements = [
    'BEGIN',
    "INSERT INTO t (name) SELECT 'a' WHERE NOT EXISTS (SELECT FROM t) /*file='users.js%3A7'*/",
    'COMMIT',
  ];
  const invariants = [{ sql: { name: 'one', on: 'db', query: 'SELECT id FROM t', rows: 1 } }];
  const { findings, out } = await expectExit(1, program(statements, { invariants }), '--fail-fast');
  expect(findings[0]?.steps.flatMap(({ frames = [] }) => frames)).toContainEqual({
    file: 'users.js',
    line: 7,
  });
  expect(JSON.parse(readFileSync(join(out, 'latest/report.sarif'), 'utf8'))).toMatchObject({
    version: '2.1.0',
    runs: [{ results: [{ message: { text: expect.stringContaining('users.js:7') as string } }] }],
  });
});
