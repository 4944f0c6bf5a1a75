import { readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { valueOf } from '../../../../src/base/domain/known.ts';
import { changeWords } from '../../../../src/on-call/release/expected-grant.ts';
import { forever } from '../../locks/backend/subject.ts';
import { resolveTime } from '../../locks/conventions/fixture.ts';
import { inSeconds, inspect, jobsConvention, listAll, type TestDatabase } from './database.ts';

interface Fixture {
  readonly library: string;
  readonly variant: string;
  readonly setup: readonly string[];
  readonly expect: { readonly name: string; readonly owner: string | null };
}

const fixtures = readFileSync(
  new URL('../../../fixtures/lock-fixtures/sql.jsonl', import.meta.url),
  'utf8',
)
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Fixture);

function forMysql(statement: string) {
  return statement
    .replaceAll('timestamp with time zone', 'timestamp(6)')
    .replaceAll('TIMESTAMP', 'DATETIME')
    .replaceAll(' text', ' varchar(100)')
    .replace('bytea', 'blob')
    .replace('(key', '(`key`')
    .replaceAll('T00:00:00Z', '');
}

const how = { timeoutMs: 5000 };

export function describeLeaseTables(database: TestDatabase) {
  const { system, query } = database;
  const localTime = system === 'mysql' ? 'datetime' : 'timestamp';
  const jobRow = async (name: string) =>
    (await query('SELECT owner, attempt FROM job_lease WHERE name = ?', name)).rows[0]?.map(String);

  describe('lease tables', () => {
    test.each(fixtures.filter(({ library }) => system === 'postgres' || library !== 'postgres'))(
      '$library: $variant',
      async ({ library, setup, expect: { name, owner } }) => {
        const session = await database.session();
        for (const statement of setup.map(resolveTime))
          await session.query(system === 'mysql' ? forMysql(statement) : statement);
        const backend = await database.backend();
        const { locks } = await listAll(backend, name);
        expect(locks).toHaveLength(owner === null ? 0 : 1);
        const endSession = library === 'postgres';
        for (const lock of locks) {
          expect(lock).toMatchObject({
            holders: { value: [{ owner: endSession ? session.id : owner }] },
            fence: { kind: 'none' },
            recognition: { convention: endSession ? 'session-lock' : library },
          });
          expect(
            await backend.release(await inspect(backend, name), { ...how, endSession }, forever),
          ).toMatchObject({ outcome: 'released' });
          expect((await listAll(backend, name)).locks).toEqual([]);
          const keepsRow = ['shedlock', 'db-scheduler'].includes(library);
          expect((await backend.inspect(lock.ref, forever))?.state).toBe(
            keepsRow ? 'free' : undefined,
          );
        }
      },
    );

    test.each(['pod-2', 'pod-1'])(
      'a row that %s took after the plan is unchanged',
      async (owner) => {
        const name = `rebuild-${owner}`;
        await query(`INSERT INTO job_lease VALUES (?, 'pod-1', 12, ${inSeconds(600)})`, name);
        const backend = await database.backend();
        const seen = await inspect(backend, name);
        await query('UPDATE job_lease SET owner = ?, attempt = 13 WHERE name = ?', owner, name);
        expect(await backend.release(seen, how, forever)).toMatchObject({
          outcome: 'changed-hands',
        });
        expect(await jobRow(name)).toEqual([owner, '13']);
        const now = await inspect(backend, name);
        expect(changeWords(seen, now)).toMatch(new RegExp(`pod-1 fence 12 .* → ${owner} fence 13`));
        expect(await backend.release(now, how, forever)).toMatchObject({ fenceRaisedTo: 14n });
        expect(await jobRow(name)).toEqual(['null', '14']);
      },
    );

    test("times come from the database's clock", async () => {
      await query(
        `INSERT INTO job_lease VALUES ('clock-held', 'pod-1', 1, ${inSeconds(300)}), ('clock-purge', 'pod-4', 3, ${inSeconds(-7200)})`,
      );
      vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 600_000 });
      onTestFinished(() => void vi.useRealTimers());
      const backend = await database.backend();
      expect((await listAll(backend, 'clock-*')).locks).toMatchObject([
        { state: 'held' },
        { state: 'free', notes: [{ code: 'lease-ended' }] },
      ]);
      expect(valueOf((await backend.probe(forever)).clockOffsetMs)).toBeLessThan(-400_000);
    });

    test('a time without a zone is unknown until its zone is declared', async () => {
      await query(
        `CREATE TABLE zoned (id int PRIMARY KEY, worker text, ends ${localTime}); INSERT INTO zoned VALUES (0, 'w', ${inSeconds(3600)})`,
      );
      const entry = 'table: zoned, columns: { name: id, owner: worker, expiry: ends }';
      const unsure = await database.backend({ entry });
      const lock = await inspect(unsure, '0');
      expect(lock).toMatchObject({ state: 'unknown', lease: { kind: 'unknown' } });
      await expect(inspect(unsure, 'no-number')).rejects.toThrow('was not found');
      for (const [zone, hours] of [
        ['database', 1],
        ['UTC', 10],
      ] as const) {
        const { lease } = await inspect(
          await database.backend({ entry: `${entry}, time-zone: ${zone}` }),
          '0',
        );
        expect(lease.kind === 'ttl' && Math.round(lease.ttlMs / 3_600_000)).toBe(hours);
      }
    });

    test('without a fence, a changed expiry or an owner in another case prevents the release', async () => {
      await query(
        "CREATE TABLE plain (id varchar(9) PRIMARY KEY, worker text, ends bigint); INSERT INTO plain VALUES ('plain', 'w', 4102444800000)",
      );
      const backend = await database.backend({
        entry: 'table: plain, columns: { name: id, owner: worker, expiry: ends }',
      });
      for (const [change, outcome] of [
        ['ends = ends + 1', 'refused'],
        ["worker = 'W'", 'changed-hands'],
        ['id = id', 'released'],
      ]) {
        const seen = await inspect(backend, 'plain');
        expect(seen.notes).toMatchObject([{ code: 'weak-owner' }]);
        await query(`UPDATE plain SET ${change}`);
        expect(await backend.release(seen, how, forever)).toMatchObject({ outcome });
      }
    });

    test('a status column decides whether a row is held', async () => {
      await query(
        "CREATE TABLE tasks (id varchar(9) PRIMARY KEY, worker text, status text); INSERT INTO tasks VALUES ('task-1', 'w', 'running'), ('task-2', 'w', 'done')",
      );
      const backend = await database.backend({
        entry:
          'table: tasks, columns: { name: id, owner: worker, held: status }, values: { held: running, free: queued }',
      });
      expect((await listAll(backend, 'task-*')).locks).toMatchObject([{ ref: { name: 'task-1' } }]);
      await backend.release(await inspect(backend, 'task-1'), how, forever);
      expect((await query('SELECT worker, status FROM tasks ORDER BY id')).rows).toEqual([
        [null, 'queued'],
        ['w', 'done'],
      ]);
    });

    test('Liquibase keeps its row, with the columns cleared', async () => {
      await query(`CREATE TABLE DATABASECHANGELOGLOCK (ID int PRIMARY KEY, LOCKED ${system === 'mysql' ? 'bit(1)' : 'boolean'} NOT NULL, LOCKGRANTED ${localTime}, LOCKEDBY varchar(255));
        INSERT INTO DATABASECHANGELOGLOCK VALUES (1, TRUE, ${inSeconds(0)}, 'deploy (192.0.2.1)')`);
      const backend = await database.backend();
      const lock = await inspect(backend, 'DatabaseChangeLogLock');
      expect(lock).toMatchObject({ state: 'no-ttl', heldForMs: { kind: 'unknown' } });
      await backend.release(lock, how, forever);
      expect(
        (
          await query(
            'SELECT ID, LOCKGRANTED, LOCKEDBY FROM DATABASECHANGELOGLOCK WHERE NOT LOCKED',
          )
        ).rows,
      ).toEqual([[1, null, null]]);
    });

    test('quotes stay text, and pages follow a composite key', async () => {
      const [table, column] =
        system === 'mysql' ? ['`odd"``;table`', '`order`'] : ['"odd""`;table"', '"order"'];
      await query(`CREATE TABLE ${table} (${column} varchar(50), n int, worker text, PRIMARY KEY (${column}, n));
        INSERT INTO ${table} VALUES ${Array.from({ length: 2100 }, (_, n) => `('q${n % 3}', ${n}, 'w')`).join(', ')}`);
      const odd = "a/b\\' OR ''='";
      await query(`INSERT INTO ${table} VALUES (?, 1, ?)`, odd, odd);
      const backend = await database.backend({
        entry: 'table: odd*, columns: { name: [order, "n"], owner: worker }',
      });
      const names = (await listAll(backend, 'odd*')).locks.map(({ ref }) => ref.name);
      expect([names.length, new Set(names).size]).toEqual([2101, 2101]);
      expect(
        await backend.release(await inspect(backend, names[0] ?? ''), how, forever),
      ).toMatchObject({ outcome: 'released' });
      expect((await query(`SELECT ${column} FROM ${table} WHERE worker IS NULL`)).rows).toEqual([
        [odd],
      ]);
    });

    test('a release gives up on a row that a transaction has locked, and names its session', async () => {
      await query(`INSERT INTO job_lease VALUES ('busy', 'pod-1', 1, ${inSeconds(600)})`);
      const blocker = await database.session();
      await blocker.query("BEGIN; SELECT * FROM job_lease WHERE name = 'busy' FOR UPDATE");
      const backend = await database.backend({ timeoutMs: 3000 });
      expect(await backend.release(await inspect(backend, 'busy'), how, forever)).toMatchObject({
        outcome: 'refused',
        remedy: expect.stringContaining(`show blocker:${blocker.id}`) as string,
      });
      expect(await inspect(backend, `blocker:${blocker.id}`)).toMatchObject({ state: 'held' });
      expect(await jobRow('busy')).toEqual(['pod-1', '1']);
    });

    test('a free row does not make a name free while another table is unreadable', async () => {
      await query(`INSERT INTO job_lease VALUES ('idle', NULL, 1, NULL)`);
      expect(await inspect(await database.backend(), 'idle')).toMatchObject({ state: 'free' });
      const other = `name: other, system: ${database.system}, table: missing, columns: { name: name, owner: owner }`;
      const backend = await database.backend({ entry: `${jobsConvention} }\n  - { ${other}` });
      await expect(inspect(backend, 'idle')).rejects.toMatchObject({ code: 'target-refused' });
    });

    test('missing privileges and a wrong column are reported, and never read as free', async () => {
      await query(`INSERT INTO job_lease VALUES ('private', 'pod-1', 1, ${inSeconds(600)})`);
      for (const options of [
        { user: 'stranger' },
        { entry: 'table: job_leases, columns: { name: name, owner: owner }' },
        { entry: 'table: job_lease, columns: { name: name, owner: ownr }' },
      ]) {
        const backend = await database.backend(options);
        expect((await listAll(backend)).tally.outOfReach?.length).toBeGreaterThan(0);
        await expect(inspect(backend, 'private')).rejects.toMatchObject({ code: 'target-refused' });
      }
      const [reader, admin] = [
        await database.backend({ user: 'reader' }),
        await database.backend(),
      ];
      expect((await listAll(reader)).tally.outOfReach).toBeUndefined();
      expect(await reader.preflight(await inspect(reader, 'private'), {}, forever)).toMatchObject({
        result: 'denied',
      });
      expect(await admin.preflight(await inspect(admin, 'private'), {}, forever)).toEqual({
        result: 'ok',
      });
      expect(await jobRow('private')).toEqual(['pod-1', '1']);
    });
  });
}
