/** Claims in an application's own tables: found from the data, and released without a convention. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { ReleasePreview } from '../../../../src/locks/model/release.ts';
import { forever } from '../../locks/backend/subject.ts';
import { claimedRows, cronTable, days, exportsTable, hours, lookalikes } from './claim-schemas.ts';
import { operatorOf } from './command-line.ts';
import {
  connect,
  conventionsFile,
  inspect,
  listAll,
  openSql,
  type TestDatabase,
} from './database.ts';

const quick = ['--observe', '1ms'];

export function describeClaims(server: TestDatabase) {
  const { system } = server;
  const translate = (sql: string) =>
    system === 'postgres'
      ? sql.replace(/^(.*) enum(\(.*?\))/, 'CREATE TYPE phase AS ENUM $2; $1 phase')
      : sql
          .replace(/(?<=[ (])"(\w+)"(?= )/g, '`$1`')
          .replace(/timestamp\b/g, 'datetime')
          .replaceAll('timestamptz', 'timestamp NULL');
  let databases = 0;

  async function seeded(schema: string) {
    const name = `claims_${++databases}`;
    await server.query(`CREATE DATABASE ${name}`);
    const url = server.url().replace(/\w+$/, name);
    const session = await connect(url);
    onTestFinished(session.close);
    await session.query(translate(schema));
    const operator = operatorOf(url);
    return {
      ...operator,
      url,
      rows: async (sql: string) => (await session.query(sql)).rows,
      found: async () =>
        (await operator.ls()).summary.claims?.possible.flatMap(({ names }) => names),
      async plan(...args: string[]) {
        const { stdout, stderr } = await operator.run('release', ...args, ...quick, '-o', 'json');
        expect(stdout, stderr).toContain('"guards"');
        const plan = JSON.parse(stdout) as {
          lock: string;
          expectGrant: string;
          refusedBy: string[];
          preview: ReleasePreview;
        };
        return { ...plan, name: plan.lock };
      },
    };
  }

  const requeue = ['--set', 'status=queued', '--set', 'locked_by=NULL'];

  /** In this process, because there are many schemas. */
  async function searched(schema: string) {
    const { url } = await seeded(schema);
    const backend = await openSql(url);
    onTestFinished(() => backend.close());
    return {
      backend,
      claims: async () => (await listAll(backend, undefined, { withClaims: true })).tally.claims,
      row: async (name: string) => backend.preview(await inspect(backend, name), {}).row,
    };
  }

  test.each(claimedRows)(
    'finds %s, and releases it with the offered values',
    async (name, set, schema) => {
      const { backend, claims, row } = await searched(schema);
      expect((await claims())?.possible).toMatchObject([{ names: [name] }]);
      const edit = { set, deletes: set.length === 0 };
      expect(await row(name)).toMatchObject({ needsValues: true, offered: edit });
      const seen = await inspect(backend, name);
      expect(backend.preview(seen, { edit }).row?.problem).toBeUndefined();
      expect(await backend.release(seen, { edit, timeoutMs: 5000 }, forever)).toMatchObject({
        outcome: 'released',
      });
      expect(await claims()).toMatchObject({ possible: [], skipped: [] });
    },
  );

  test.each([
    ['only a disabled row', 'cron_task:1', cronTable],
    [
      'rows that disagree',
      'cron_task:1',
      `${cronTable}, (3, 'a', 1598500000, 1598500002, 1), (4, 'b', 1598500000, 1598500002, 0)`,
    ],
    [
      'no other row',
      'runs:1',
      `CREATE TABLE runs (id int PRIMARY KEY, status int, locked_at timestamptz); INSERT INTO runs VALUES (1, 2, ${days})`,
    ],
    [
      'a setting',
      'config:import_status',
      "CREATE TABLE config (name varchar(20), value text); INSERT INTO config VALUES ('import_status', 'running')",
    ],
  ])('offers no state from %s', async (_, name, schema) => {
    const { row } = await searched(schema);
    expect((await row(name))?.offered.set).toContainEqual(
      expect.stringMatching(/^(?:status|value)=…$/),
    );
  });

  test.each([
    ['finished_at', [['finished_at=now'], []]],
    ['sent_at', [[]]],
  ])(
    'a row without a state is ended by %s only if that does not mean success',
    async (column, sets) => {
      const { row } =
        await searched(`CREATE TABLE runs (id int PRIMARY KEY, started_at timestamptz, ${column} timestamptz);
      INSERT INTO runs VALUES (1, ${days}, NULL)`);
      expect((await row('runs:1'))?.alternatives?.map(({ set }) => set)).toEqual(sets);
    },
  );

  test('a row is not finished without the end time that the others have', async () => {
    const { backend } =
      await searched(`CREATE TABLE runs (id int PRIMARY KEY, status varchar(9), start_time timestamptz, end_time timestamptz);
      INSERT INTO runs VALUES (1, 'STARTED', ${days}, NULL), (2, 'COMPLETED', ${days}, ${days})`);
    const seen = await inspect(backend, 'runs:1');
    const row = (...set: string[]) => backend.preview(seen, { edit: { set, deletes: false } }).row;
    expect(row('status=FAILED')?.problem).toContain('end_time');
    expect(row('status=FAILED')?.offered.set).toEqual(['status=FAILED', 'end_time=now']);
    expect(row('status=FAILED', 'end_time=now')?.problem).toBeUndefined();
  });

  test('does not offer to delete a schedule', async () => {
    const { row } = await searched(cronTable);
    expect((await row('cron_task:1'))?.alternatives).toMatchObject([{ deletes: false }]);
  });

  test('orders, subscriptions, locked accounts and slow work are no claims', async () => {
    const { claims } = await searched(lookalikes);
    expect(await claims()).toEqual({
      possible: [],
      recent: ['backups'],
      undecided: ['topics'],
      sampled: [],
      skipped: [],
    });
  });

  test('a state alone is undecided, and an old row that is still written is recent', async () => {
    const { claims } = await searched(`CREATE TABLE runs (id int PRIMARY KEY, status text);
      INSERT INTO runs VALUES (1, 'running');
      CREATE TABLE scans (id int PRIMARY KEY, status text, started_at timestamptz, updated_at timestamptz);
      INSERT INTO scans VALUES (1, 'running', ${hours}, now())`);
    expect(await claims()).toMatchObject({ possible: [], undecided: ['runs'], recent: ['scans'] });
  });

  test('a value that the screen hides reaches neither the log nor its copy', async () => {
    const encoded = Buffer.from('{"password":"hunter4"}').toString('base64');
    const database =
      await seeded(`CREATE TABLE runs (name varchar(9) PRIMARY KEY, locked_at timestamptz, body text);
      INSERT INTO runs VALUES ('a', ${hours}, '${encoded}')`);
    const copy = join(database.folder, 'copy');
    const flags = ['--delete-row', '--audit-copy', `tee -a ${copy}`];
    await database.release(
      await database.plan('runs:a', ...flags),
      ['owner-connection'],
      ...quick,
      ...flags,
    );
    const log = readFileSync(join(database.folder, 'fencepost', 'releases.jsonl'), 'utf8');
    expect(log).not.toContain(encoded);
    expect(readFileSync(copy, 'utf8')).toBe(log);
  });

  test('a table of work with only a numeric state is undecided, and --table shows its states', async () => {
    const { ls } = await seeded(
      'CREATE TABLE imports (id int PRIMARY KEY, status int); INSERT INTO imports VALUES (1, 2), (2, 1), (3, 2)',
    );
    expect((await ls()).summary).toMatchObject({ read: 3, claims: { undecided: ['imports'] } });
    expect((await ls('--table', 'imports')).summary.hints?.[0]).toMatch(/^status=1: .* imports:2$/);
  });

  test('a claim has the name and the age of its job, and its table is named once', async () => {
    const { ls } =
      await seeded(`CREATE TABLE runs (id int PRIMARY KEY, name text, locked_by text, locked_at timestamp);
      INSERT INTO runs VALUES (1, 'Nightly', 'w-1', ${days})`);
    const { stderr, summary } = await ls();
    expect(stderr).toContain('runs (name=Nightly)');
    expect(stderr).not.toContain('not listed');
    expect(summary.undescribedTables).toMatchObject([{ table: 'runs' }]);
    expect((await ls('--table', 'runs')).locks).toMatchObject([{ heldForMs: { kind: 'partial' } }]);
  });

  test.each([
    ['--set status=queued --set locked_by=NULL --set started_at=NULL', [['queued']]],
    ['--set status=failed --set finished_at=now --set locked_by=NULL', [['failed']]],
    ['--delete-row', []],
  ])('show offers %s, which works', async (flags, after) => {
    const database = await seeded(
      `${exportsTable}; UPDATE exports SET status = 'failed' WHERE id = 1`,
    );
    const { stdout } = await database.run('show', 'exports:3', ...quick);
    expect(stdout).toContain(`${flags} --holder-stopped`);
    const lock = { name: 'exports:3', expectGrant: /--expect (\S+)/.exec(stdout)?.[1] ?? '' };
    expect(
      await database.release(lock, ['owner-connection'], ...quick, ...flags.split(' ')),
    ).toContain('no known mark');
    expect(await database.rows('SELECT status FROM exports WHERE id = 3')).toEqual(after);
  });

  test('the plan names every way to release a row', async () => {
    const { code, stdout } = await (
      await seeded(exportsTable)
    ).run('release', 'exports:3', ...quick);
    expect(code).toBe(5);
    expect(stdout).toMatch(
      /row-state[^]*end the work .*status=….*--delete-row[^]*--set status=queued/,
    );
  });

  test("a convention's row is named with its kind, and its new value is shown as text", async () => {
    const database = await seeded(
      "CREATE TABLE bundle (uuid varchar(9) PRIMARY KEY, state text); INSERT INTO bundle VALUES ('0xaa', 'starting')",
    );
    const file = join(database.folder, 'conventions.yaml');
    writeFileSync(
      file,
      conventionsFile(
        system,
        'table: bundle, columns: { name: uuid, held: state }, values: { held: starting, free: staged }',
      ),
    );
    expect((await database.ls('--stuck', '--conventions', file)).stderr).toMatch(
      /^undecided: 0xaa \(.+\):/m,
    );
    const { preview } = await database.plan('0xaa', '--conventions', file);
    expect(preview.row?.after).toEqual(['state=staged']);
    expect(JSON.stringify(preview)).not.toContain('_utf8mb4');
  });

  test('an old row of a large table is found only by an index, or with --table', async () => {
    const rows = Array.from(
      { length: 11_000 },
      (_, id) => `(${id}, '${id === 5 ? 'running' : 'done'}')`,
    );
    const database = await seeded(
      `CREATE TABLE runs (id int PRIMARY KEY, status varchar(9), created_at int DEFAULT 1598500000); INSERT INTO runs (id, status) VALUES ${rows.join()}`,
    );
    expect((await database.ls()).summary.claims).toMatchObject({ possible: [], sampled: ['runs'] });
    expect((await database.ls('--table', 'runs')).locks).toMatchObject([{ name: 'runs:5' }]);
    await database.rows('CREATE INDEX by_status ON runs (status)');
    expect(await database.found()).toEqual(['runs:5']);
    if (system === 'mysql') return;
    await database.rows(
      "DROP INDEX by_status; CREATE INDEX ON runs (id) WHERE status IN ('new', 'running')",
    );
    expect(await database.found()).toEqual(['runs:5']);
  });

  test('a locked table is named, and the others are searched', async () => {
    const database = await seeded(
      `${exportsTable}; CREATE TABLE runs (id int PRIMARY KEY, status text)`,
    );
    await database.rows(system === 'mysql' ? 'LOCK TABLES runs WRITE' : 'BEGIN; LOCK TABLE runs');
    expect((await database.ls()).summary.claims).toMatchObject({
      possible: [{ table: 'exports' }],
      skipped: ['runs'],
    });
  });

  test('show prints the row without its secrets, and bad values change nothing', async () => {
    const { run } = await seeded(exportsTable);
    const { stdout } = await run('show', 'exports:3', ...quick, '-o', 'json');
    expect(JSON.parse(stdout)).toMatchObject({
      row: { status: 'running', finished_at: null, api_token: '***' },
      liveness: { verdict: 'undecided' },
    });
    expect(stdout).not.toContain('hunter');
    for (const set of ['status', 'state=new', 'id=9', 'status=NULL', 'status=…'])
      expect((await run('release', 'exports:3', '--set', set)).code, set).toBe(2);
    expect((await run('ls', '--table', 'export')).code).toBe(2);
  });

  test('writes values as text, and only if the whole row is unchanged', async () => {
    const database = await seeded(exportsTable);
    const backend = await openSql(database.url);
    onTestFinished(() => backend.close());
    const how = {
      timeoutMs: 5000,
      edit: { set: ["status=a'; --", 'locked_by=NULL'], deletes: false },
    };
    const seen = await inspect(backend, 'exports:3');
    await database.rows("UPDATE exports SET params = 'other' WHERE id = 3");
    expect(await backend.sample(seen, 0, forever)).toMatchObject({ outcome: 'renewed' });
    expect(await backend.release(seen, how, forever)).toMatchObject({ outcome: 'changed-hands' });
    await backend.release(await inspect(backend, 'exports:3'), how, forever);
    expect(await database.rows('SELECT status FROM exports WHERE id > 2 ORDER BY id')).toEqual([
      ["a'; --"],
      ['running'],
    ]);
  });

  test('a row must not stay in progress without an owner, even by a convention', async () => {
    const database =
      await seeded(`CREATE TABLE runs (id int PRIMARY KEY, status text NOT NULL, locked_at timestamptz, locked_by text);
      INSERT INTO runs VALUES (1, 'running', ${hours}, 'worker-a:41')`);
    expect(
      (await database.plan('runs:1', '--set=locked_by=NULL', '--set=locked_at=NULL')).refusedBy,
    ).toContain('row-state');
    const file = join(database.folder, 'conventions.yaml');
    writeFileSync(
      file,
      conventionsFile(
        system,
        'table: runs, columns: { name: id, owner: locked_by, acquired: locked_at }',
      ),
    );
    const plan = await database.plan('1', '--conventions', file);
    expect(plan.refusedBy).toContain('row-state');
    expect(
      (await database.run('show', 'runs:1', '--convention=claim', '--conventions', file)).code,
    ).toBe(6);
    await database.release(
      plan,
      ['owner-connection'],
      ...quick,
      '--conventions',
      file,
      '--set=status=queued',
    );
    expect(await database.rows('SELECT * FROM runs')).toEqual([[1, 'queued', null, null]]);
  });

  test('the operator can name a row that nothing marks', async () => {
    const database = await seeded(
      'CREATE TABLE mails (id int PRIMARY KEY, step int); INSERT INTO mails VALUES (1, 7)',
    );
    expect(await database.run('show', 'mails:1')).toMatchObject({
      code: 6,
      stdout: 'id = 1\nstep = 7\n',
    });
    const flags = ['--convention=claim', '--set=step=0'];
    await database.release(
      await database.plan('mails:1', ...flags),
      ['owner-connection'],
      ...quick,
      ...flags,
    );
    expect(await database.rows('SELECT step FROM mails')).toEqual([[0]]);
  });

  test('the old claims of a table are released together', async () => {
    const { run, folder, rows } = await seeded(exportsTable);
    const file = join(folder, 'claims.jsonl');
    await run('ls', '--stuck', '--table', 'exports', '--save', file);
    const done = await run(
      'release',
      '--from',
      file,
      ...requeue,
      ...quick,
      '--verify=0s',
      '--confirm=1',
      '--override=owner-connection=stopped',
      '--override=format-recognised=these are claims',
      '--execute',
    );
    expect(done.code, done.stdout + done.stderr).toBe(0);
    expect(await rows("SELECT id FROM exports WHERE status = 'running'")).toEqual([[4]]);
  });

  test("the owners' table can be named with its schema", async () => {
    const database =
      await seeded(`CREATE TABLE nodes (id int PRIMARY KEY, health_check timestamptz); CREATE TABLE assignments (id int PRIMARY KEY, node_id int);
      INSERT INTO nodes VALUES (7, ${days}); INSERT INTO assignments VALUES (1, 7)`);
    const schema = system === 'mysql' ? `claims_${databases}` : 'public';
    const backend = await openSql(
      database.url,
      `table: assignments, columns: { name: id, owner: node_id, heartbeat: health_check }, owners: { table: ${schema}.nodes, owner: id }`,
    );
    onTestFinished(() => backend.close());
    await backend.release(await inspect(backend, '1'), { timeoutMs: 5000 }, forever);
    expect(await database.rows('SELECT node_id FROM assignments')).toEqual([[null]]);
  });
}
