/** Jobs, rows whose existence is the lock, failure flags, and tables without a description. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { causeOf, diagnose } from '../../../../src/domain/lock/diagnosis.ts';
import { parseText } from '../../../../src/domain/text.ts';
import { forever } from '../../locks/backend/subject.ts';
import { objections } from '../../inspect/release/dialogue-plan.ts';
import { operatorOf } from './command-line.ts';
import { inspect, listAll, useOwnDatabase, type TestDatabase } from './database.ts';

const how = { timeoutMs: 5000 };
const hourS = 3600;
const containing = (text: string) => expect.stringContaining(text) as string;

/** @param withCommands also run the slow test, which starts the command line */
export function describeJobTables(server: TestDatabase, withCommands = true) {
  const isMysql = server.system === 'mysql';
  const time = isMysql ? 'datetime(6)' : 'timestamp';
  const ago = (seconds: number) =>
    `${isMysql ? 'UTC_TIMESTAMP(6)' : "timezone('utc', now())"} - INTERVAL '${seconds}' SECOND`;

  describe('job tables', () => {
    const database = useOwnDatabase(server, 'jobs');
    const rowsOf = async (statement: string) => (await database.query(statement)).rows;
    beforeAll(() =>
      database.query(`CREATE TABLE delayed_jobs (id int PRIMARY KEY, handler text, locked_at ${time}, locked_by text, failed_at ${time});
        INSERT INTO delayed_jobs VALUES (1, 'a', ${ago(0)}, 'host:a pid:1', NULL), (2, 'b', NULL, NULL, NULL),
          (3, 'c', ${ago(0)}, 'host:a pid:1', ${ago(0)}), (4, 'd', ${ago(200 * 24 * hourS)}, 'host:b pid:2', NULL)`),
    );

    if (!isMysql)
      test("a row in Hangfire's table is a lock without an owner", async () => {
        const insert = `INSERT INTO hangfire.lock VALUES ('hangfire:recurring', 0, now() - interval '2 hours')`;
        await database.query(`CREATE SCHEMA hangfire;
        CREATE TABLE hangfire.lock (resource text PRIMARY KEY, updatecount int, acquired timestamptz); ${insert};
        CREATE TABLE hangfire.jobqueue (id int PRIMARY KEY, jobid int, queue text, fetchedat timestamptz, updatecount int);
        INSERT INTO hangfire.jobqueue VALUES (1, 7, 'default', now(), 0), (2, 8, 'default', NULL, 0)`);
        const backend = await database.backend();
        expect((await listAll(backend, 'hangfire*')).locks).toMatchObject([
          { ref: { name: 'hangfire:recurring' }, holders: { kind: 'unknown' } },
          { ref: { name: 'hangfire.jobqueue:1' }, lease: { grantedMs: { value: 1_800_000 } } },
        ]);
        const earlier = await inspect(backend, 'hangfire:recurring');
        await database.query(`DELETE FROM hangfire.lock; ${insert}`);
        expect(await backend.release(earlier, how, forever)).toMatchObject({
          outcome: 'changed-hands',
        });
        for (const name of ['hangfire:recurring', 'hangfire.jobqueue:1']) {
          expect(await objections(backend, name)).toEqual([]);
          await backend.release(await inspect(backend, name), how, forever);
        }
        expect(await rowsOf('SELECT * FROM hangfire.lock')).toEqual([]);
        expect(await rowsOf('SELECT fetchedat FROM hangfire.jobqueue')).toEqual([[null], [null]]);
      });

    test("a claimed job has its library's timeout as its lease, and a release keeps the job", async () => {
      const backend = await database.backend();
      expect((await listAll(backend, 'delayed*')).locks).toMatchObject([
        {
          ref: { name: 'delayed_jobs:1' },
          lease: { grantedMs: { value: 4 * hourS * 1000 } },
          notes: [],
        },
        { ref: { name: 'delayed_jobs:4' } },
      ]);
      await backend.release(await inspect(backend, 'delayed_jobs:1'), how, forever);
      expect(
        await rowsOf('SELECT handler, locked_at, locked_by FROM delayed_jobs WHERE id = 1'),
      ).toEqual([['a', null, null]]);
    });

    test('a row from before the start of the server says so, and its ended lease needs no override', async () => {
      const backend = await database.backend();
      const lock = await inspect(backend, 'delayed_jobs:4');
      expect(causeOf(diagnose(lock)).code).toBe('lease-overdue');
      expect(lock.evidence[0]).toMatchObject({
        name: 'server-start',
        finding: { value: containing('200d before') },
      });
      expect(await objections(backend, 'delayed_jobs:4')).toEqual([]);
    });

    test('a filter selects the rows that are listed and released', async () => {
      await database.query(`CREATE TABLE settings (name varchar(40) PRIMARY KEY, value text, kind int);
        INSERT INTO settings VALUES ('lock_a', 'w', 1), ('lock_b', 'w', 1), ('lockXc', 'w', 1), ('theme', 'dark', 2)`);
      const described = (where: string) =>
        database.backend(
          `table: settings, columns: { name: name, owner: value }, row-is-lock: true, where: ${where}`,
        );
      const namesOf = async (where: string) =>
        (await listAll(await described(where))).locks
          .filter(({ recognition }) => recognition.convention === 'jobs')
          .map(({ ref }) => ref.name);
      expect(await namesOf('{ name: { prefix: lock_ } }')).toEqual(['lock_a', 'lock_b']);
      expect(await namesOf(`{ name: [lock_b, "x' OR ''='"], kind: 1 }`)).toEqual(['lock_b']);
      const second = `name: hangfire, system: ${server.system}, table: settings, columns: { name: name, owner: value }, where: { kind: 2 }`;
      const both = await described(`{ kind: 1 } }\n  - { ${second}`);
      expect(await inspect(both, 'theme')).toMatchObject({
        recognition: { convention: 'hangfire' },
      });
      const backend = await described('{ kind: 1 }');
      await expect(inspect(backend, 'theme')).rejects.toThrow('was not found');
      const [a, b] = [await inspect(backend, 'lock_a'), await inspect(backend, 'lock_b')];
      await database.query("UPDATE settings SET kind = 2 WHERE name = 'lock_b'");
      expect(await backend.release(a, how, forever)).toMatchObject({ outcome: 'released' });
      expect(await backend.release(b, how, forever)).toMatchObject({ outcome: 'already-gone' });
      expect(await rowsOf('SELECT name FROM settings')).toHaveLength(3);
    });

    test.each([
      ['schema_migrations', 'version bigint, dirty boolean', '(42, TRUE)', '42', 'migrate force'],
      [
        'flyway_schema_history',
        'script text, installed_by text, success boolean',
        "('V1.sql', 'app', TRUE), ('V2.sql', 'app', FALSE)",
        'V2.sql',
        'flyway repair',
      ],
      [
        '_prisma_migrations',
        `migration_name text, started_at ${time}, finished_at ${time}, rolled_back_at ${time}`,
        `('a', ${ago(9)}, ${ago(8)}, NULL), ('b', ${ago(7)}, NULL, ${ago(6)}), ('b', ${ago(5)}, NULL, NULL)`,
        'b',
        'migrate resolve',
      ],
    ])(
      'the failure flag in %s is explained, and never cleared',
      async (table, columns, rows, key, remedy) => {
        await database.query(
          `CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES ${rows}`,
        );
        const backend = await database.backend();
        const { locks } = await listAll(backend, `${table}:*`);
        expect(locks.map((lock) => causeOf(diagnose(lock)))).toMatchObject([
          { code: 'failed-migration', text: containing(remedy) },
        ]);
        expect(
          await backend.release(await inspect(backend, `${table}:${key}`), how, forever),
        ).toMatchObject({ outcome: 'refused' });
      },
    );

    test("Symfony's hash is derived from the name of the lock", async () => {
      const hash = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';
      await database.query(`CREATE TABLE lock_keys (key_id varchar(64) PRIMARY KEY, key_token text, key_expiration int);
        INSERT INTO lock_keys VALUES ('${hash}', 'token', 2100000000)`);
      expect(await (await database.backend()).locate?.(parseText('abc'), forever)).toContain(hash);
    });
  });

  if (withCommands)
    describe('tables without a description', () => {
      const database = useOwnDatabase(server, 'undescribed');

      test('are named, with a convention that lists their rows and releases none', async () => {
        await database.query(`CREATE TABLE cron_mutex (name varchar(9), acquired ${time}); INSERT INTO cron_mutex VALUES ('nightly', NULL);
        CREATE TABLE exports (id int, claimed_by text, claimed_at ${time}); INSERT INTO exports VALUES (1, 'w', NULL), (2, NULL, NULL);
        CREATE TABLE users (id int, locked_by text, locked_at ${time}); CREATE TABLE blocks (id int); CREATE TABLE releases (id int, owner text)`);
        const operator = operatorOf(database.url());
        const { locks, summary, stderr } = await operator.ls();
        expect(locks).toEqual([]);
        expect(summary).toMatchObject({
          read: 0,
          undescribedTables: [{ table: 'cron_mutex' }, { table: 'exports' }],
        });
        const file = join(operator.folder, 'conventions.yaml');
        writeFileSync(file, stderr.slice(stderr.indexOf('  version: 1')));
        const [listed, plan] = await Promise.all([
          operator.ls('--conventions', file),
          operator.run('release', 'nightly', '--conventions', file),
        ]);
        expect(listed.locks.map(({ name }) => name)).toEqual(['nightly', '1']);
        expect(plan).toMatchObject({ code: 5, stdout: containing('has not been checked') });
      });
    });

  if (withCommands && !isMysql)
    describe('a table with a lock count and a deadline', () => {
      const database = useOwnDatabase(server, 'counted');
      test('the suggested convention tells free, live and overdue rows apart', async () => {
        const nowS = Math.round(Date.now() / 1000);
        await database.query(`CREATE TABLE oc_file_locks (id int PRIMARY KEY, lock int, key text UNIQUE, ttl int);
          INSERT INTO oc_file_locks VALUES (1, 0, 'free', 1), (2, -1, 'stale', ${nowS - hourS}), (3, 1, 'live', ${nowS + hourS})`);
        const operator = operatorOf(database.url());
        const { stderr } = await operator.ls();
        const file = join(operator.folder, 'conventions.yaml');
        writeFileSync(file, stderr.slice(stderr.indexOf('  version: 1')));
        const { locks } = await operator.ls('--conventions', file, '--stuck', '--observe', 'off');
        expect(locks).toMatchObject([{ name: 'stale', diagnosis: { cause: 'lease-overdue' } }]);
      });
    });
}
