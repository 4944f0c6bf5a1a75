/** What every SQL server must do for snapshots and for the `serial` invariant. */
import { isDeepStrictEqual } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import type { DataTable } from '../../../src/chaos/services/server-data.ts';
import { appSystems } from '../../../src/systems/registry.ts';
import { parseTestSpec, startTestLab } from '../../helpers/lab.ts';

export interface Client {
  /** Runs a prepared statement on one connection. */
  run(text: string): Promise<unknown>;
  close(): Promise<void>;
}

export interface Database {
  readonly system: string;
  /** Creates `account` with one row, and `entry` with a generated ID, a foreign key and one row. */
  readonly schema: string;
  /** Declares a column with a counter: of a type that has room, and of one that is nearly full. */
  readonly counted: { readonly wide: string; readonly narrow: string };
  /** Draws a value from the sequence `free`. */
  readonly draw: string;
  /** Creates every other kind of object. Each statement fails if its object exists. */
  readonly everything: readonly string[];
  /** Changes the rows of those objects. */
  readonly writes: string;
  /** Shows what they change, beyond the rows of tables. */
  readonly probe: string;
  /** The tables that they change. */
  readonly written: readonly string[];
  /** Each changes something that a snapshot does not hold. */
  readonly unsaved: readonly string[];
  /** Runs in the database `reporting`, which `everything` creates. */
  readonly reporting: { readonly schema: string; readonly write: string };
  /** A table with the column `n`, from 1 to that number. */
  readonly series: (count: number) => string;
  /** Creates a trigger that adds each new ID of `orders` to `audit`. */
  readonly auditTrigger: string;
  /** Keeps every other session from reading the table `unused`, until `unlock`. */
  readonly lockUnused: readonly string[];
  readonly unlock: string;
  /** Whether a snapshot outlasts TRUNCATE. */
  readonly restoresTruncate: boolean;
  /** Makes the server's record of the writes before it unreadable. */
  readonly loseEvidence: string;
  readonly connect: (url: string) => Promise<Client>;
}

async function open({ system, schema, connect }: Database) {
  const lab = await startTestLab(parseTestSpec(system, undefined, []));
  onTestFinished(() => lab.stop());
  const server = await (await appSystems()).get(system)?.dependency?.open(lab.target);
  const { sql, data } = server ?? {};
  if (server === undefined || sql === undefined || data?.read === undefined)
    throw new Error(system);
  onTestFinished(() => server.close());
  await sql.execute(schema);
  const client = await connect(server.url());
  onTestFinished(() => client.close());
  const { read } = data;
  return {
    server,
    sql,
    data,
    client,
    read: (maxRows = 100) => read(maxRows, (name) => name === 'ignored'),
  };
}

export function describeSqlData(database: Database) {
  it(`restores ${database.system} under an open connection, until the schema changes`, async () => {
    const { sql, data, client, read } = await open(database);
    await sql.execute('CREATE TABLE ignored (n int)');
    const before = await read();
    const account = { table: 'account', column: 'id', drawn: false };
    expect(before.map(({ name, keys }) => [name, keys])).toEqual([
      ['account', { id: account }],
      ['entry', { id: { table: 'entry', column: 'id', drawn: true }, account }],
    ]);
    expect((await read(0)).flatMap(({ rows }) => rows)).toHaveLength(1);
    const restore = await data.snapshot();
    const work = async () => {
      await client.run('INSERT INTO entry (account) VALUES (1)');
      await client.run('UPDATE account SET balance = balance - 10');
      return read();
    };
    const after = await work();
    expect(after).not.toEqual(before);
    for (let round = 0; round < 2; round += 1) {
      expect(await restore?.()).toBe(true);
      expect(await read()).toEqual(before);
      // The same generated ID shows that the counter was restored too.
      expect(await work()).toEqual(after);
    }
    await sql.execute('ALTER TABLE account ADD COLUMN extra int');
    expect(await restore?.()).toBe(false);

    await sql.execute(`CREATE SEQUENCE free; CREATE TABLE unused (n ${database.counted.wide});
      CREATE TABLE wide (n ${database.counted.wide}); CREATE TABLE narrow (n ${database.counted.narrow});
      CREATE TABLE detail (n int PRIMARY KEY, id int, FOREIGN KEY (n) REFERENCES wide (n));
      CREATE TABLE drawn (n int, detail int, FOREIGN KEY (detail) REFERENCES detail (n))`);
    const wide = { table: 'wide', column: 'n', drawn: true };
    const keys = Object.fromEntries((await read()).map((table) => [table.name, table.keys]));
    expect([keys['detail'], keys['drawn']]).toEqual([{ n: wide }, { detail: wide }]);
    const draw = async () => {
      await sql.execute(`INSERT INTO wide VALUES (DEFAULT); INSERT INTO narrow VALUES (DEFAULT);
        INSERT INTO drawn (n) VALUES (${database.draw})`);
      const [row] = await sql.query(`SELECT (SELECT max(n) FROM wide) AS wide,
        (SELECT max(n) FROM narrow) AS narrow, (SELECT max(n) FROM drawn) AS free`);
      return Object.values(row ?? {}).map(Number);
    };
    const [, narrow = 0] = await draw();
    const undo = await data.snapshot();
    const start = await data.counters?.read();
    expect(await draw()).toEqual([2, narrow + 1, 2]);
    const moved = [...((await data.counters?.read()) ?? [])].filter(
      ([name, position]) => start?.get(name) !== position,
    );
    expect(moved).toHaveLength(3);
    await data.counters?.advance(
      new Map([...moved.map(([name]) => [name, 10_000] as const), ['missing', 10_000]]),
    );
    expect(await draw()).toEqual([10_003, narrow + 2, 10_003]);
    expect(await undo?.()).toBe(true);
    expect(await data.counters?.read()).toEqual(start);
    expect(await draw()).toEqual([2, narrow + 1, 2]);
  });

  it(`restores and erases every kind of object of ${database.system}`, async () => {
    const { server, sql, data, read } = await open({ ...database, schema: '' });
    const inReporting = async (statement: string) => {
      const url = Object.assign(new URL(server.url()), { pathname: '/reporting' });
      const client = await database.connect(url.href);
      await client.run(statement).finally(() => client.close());
    };
    const prepare = async () => {
      for (const script of database.everything) await sql.execute(script);
      await inReporting(database.reporting.schema);
    };
    await prepare();
    await server.erase();
    expect([await read(), await data.counters?.read()]).toEqual([[], new Map()]);
    await prepare();

    const restore = await data.snapshot();
    const state = async () => [
      await read(),
      await sql.query(database.probe),
      await data.counters?.read(),
    ];
    const [tables, before] = [await read(), await state()];
    await sql.execute(database.writes);
    await inReporting(database.reporting.write);
    const changed = (await read()).filter(
      (table, index) => !isDeepStrictEqual(table, tables[index]),
    );
    expect(changed.map(({ name }) => name).sort()).toEqual(database.written);
    expect(await restore?.()).toBe(true);
    expect(await state()).toEqual(before);

    for (const statement of database.unsaved) {
      const stale = await data.snapshot();
      await sql.execute(statement);
      expect([statement, await stale?.()]).toEqual([statement, false]);
    }
  });
}

/** Each changed row, such as `+orders 1,a`. */
export function changedRows(tables: readonly DataTable[] = []) {
  const linesOf = (prefix: string, rows: DataTable['rows'] = []) =>
    rows.map((row) => `${prefix} ${Object.values(row).map(String).join()}`);
  return tables
    .flatMap(({ name, rows, removed }) => [
      ...linesOf(`+${name}`, rows),
      ...linesOf(`-${name}`, removed),
    ])
    .sort();
}

async function openShop(database: Database, rowCount: number) {
  const series = database.series(rowCount);
  const schema = `CREATE TABLE unused (id int PRIMARY KEY); INSERT INTO unused SELECT n FROM ${series};
    CREATE TABLE orders (id int PRIMARY KEY, note varchar(20)); INSERT INTO orders SELECT 2 * n, 'a' FROM ${series};
    CREATE TABLE line (id int PRIMARY KEY, orders int, FOREIGN KEY (orders) REFERENCES orders (id) ON DELETE CASCADE);
    CREATE TABLE label (line int, FOREIGN KEY (line) REFERENCES line (id) ON DELETE SET NULL);
    CREATE TABLE log (n int); INSERT INTO log SELECT n % 2 FROM ${series};
    CREATE TABLE audit (n int); CREATE TABLE queue (n int); CREATE TABLE late (n int);
    INSERT INTO line VALUES (1, 4); INSERT INTO label VALUES (1); INSERT INTO queue VALUES (1), (1);
    ${database.auditTrigger}`;
  const opened = await open({ ...database, schema });
  const changes = async () => changedRows((await opened.data.changes?.(20, () => false))?.tables);
  return { ...opened, changes };
}

/** @param rowCount above 5,000, so that PostgreSQL replaces single rows */
export function describeSqlChanges(database: Database, rowCount: number) {
  it(`finds and undoes every change to ${rowCount} rows of ${database.system}, and reads no unused table`, async () => {
    const { sql, data, client, changes } = await openShop(database, rowCount);
    const last = 2 * rowCount + 1;
    const restore = await data.snapshot();
    const expectUndone = async (script: string, expected: readonly string[]) => {
      await sql.execute(script);
      expect(await changes(), script).toEqual([...expected].sort());
      expect(await restore?.(), script).toBe(true);
      expect(await changes(), script).toEqual([]);
    };
    for (const statement of database.lockUnused) await client.run(statement);
    await expectUndone(`INSERT INTO orders VALUES (${last}, 'x, "y"')`, [
      `+orders ${last},x, "y"`,
      `+audit ${last}`,
    ]);
    await expectUndone("INSERT INTO orders VALUES (3, '')", ['+orders 3,', '+audit 3']);
    await expectUndone("UPDATE orders SET note = 'A' WHERE id = 2", ['-orders 2,a', '+orders 2,A']);
    await expectUndone('DELETE FROM orders WHERE id = 4', [
      ...['-orders 4,a', '-line 1,4', '-label 1', '+label null'],
    ]);
    await expectUndone('INSERT INTO log VALUES (1), (1)', ['+log 1', '+log 1']);
    await expectUndone('BEGIN; DELETE FROM queue; ROLLBACK', []);
    await client.run(database.unlock);

    await client.run('BEGIN');
    await client.run('INSERT INTO late VALUES (1)');
    await client.run('UPDATE line SET orders = 6');
    expect(await changes()).toEqual([]);
    await client.run('COMMIT');
    await sql.execute("INSERT INTO orders VALUES (5, 'b')");
    const started = ['+audit 5', '+late 1', '+line 1,6', '+orders 5,b', '-line 1,4'];
    const restoreStarted = await data.snapshot();
    for (const expected of [[], started, [], started]) {
      expect(await (expected === started ? restoreStarted : restore)?.()).toBe(true);
      expect(await changes()).toEqual(expected);
    }
    expect(await restore?.()).toBe(true);
    await expectUndone(`DELETE FROM unused WHERE id = 7; ${database.loseEvidence}`, ['-unused 7']);
    // Unlike `changes`, this does not depend on the server's record.
    const [sums] = await sql.query(`SELECT (SELECT sum(id) FROM orders WHERE note = 'a') AS orders,
      (SELECT count(*) FROM log) AS log, (SELECT count(*) FROM audit) AS audit, (SELECT line FROM label) AS label`);
    expect(Object.values(sums ?? {}).map(Number)).toEqual([
      rowCount * (rowCount + 1),
      rowCount,
      0,
      1,
    ]);

    await sql.execute('TRUNCATE TABLE queue');
    expect(await changes()).toEqual(['-queue 1', '-queue 1']);
    expect(await restore?.()).toBe(database.restoresTruncate);
    await sql.execute('DROP TABLE queue; CREATE TABLE other (n int); INSERT INTO other VALUES (1)');
    expect(await changes()).toEqual(['+other 1', '-queue 1', '-queue 1']);
    expect(await restore?.()).toBe(false);
  });
}
