/** Jobs, rows whose existence is the lock, failure flags, and tables without a description. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { causeOf, diagnose, isOverdue } from '../../../../src/locks/model/diagnosis.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { forever } from '../../locks/backend/subject.ts';
import { objections, doubts } from '../../on-call/release/dialogue-plan.ts';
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
        INSERT INTO hangfire.jobqueue VALUES (1, 7, 'default', now() - interval '10 minutes', 0), (2, 8, 'default', NULL, 0)`);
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
        expect(await objections(backend, 'hangfire:recurring')).toEqual([]);
        // The job has used only a third of its lease.
        expect(await doubts(backend, 'hangfire.jobqueue:1')).toContain('owner-connection');
        for (const name of ['hangfire:recurring', 'hangfire.jobqueue:1']) {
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

    if (!isMysql)
      test("a release gives each job the outcome of its library's recovery", async () => {
        await database.query(`CREATE TYPE job_state AS ENUM ('active', 'retry', 'failed');
          CREATE TABLE job (name text, id int, state job_state, started_on timestamptz, expire_seconds int, retry_count int, retry_limit int, dead_letter text);
          INSERT INTO job SELECT 'q', n, 'active', now(), 900, 1, l, d FROM (VALUES (1, 2, 'dead'), (2, 1, NULL), (3, 1, 'dead'), (4, 2, NULL)) v (n, l, d)`);
        const backend = await database.backend();
        const outcomes = [];
        for (const id of [1, 2, 3, 4]) {
          const seen = await inspect(backend, `job:q/${id}`);
          if (id === 4) await database.query('UPDATE job SET retry_limit = 1 WHERE id = 4');
          outcomes.push((await backend.release(seen, how, forever)).outcome);
        }
        expect(outcomes).toEqual(['released', 'released', 'refused', 'refused']);
        expect(
          await rowsOf(
            'SELECT state, retry_count FROM job WHERE started_on IS NOT NULL ORDER BY id',
          ),
        ).toEqual(['retry', 'failed', 'active', 'active'].map((state) => [state, 1]));
      });

    test('a Quartz trigger is stuck if it is blocked and no node runs its job', async () => {
      const names =
        'sched_name text, trigger_group text, trigger_name text, job_group text, job_name text';
      await database.query(`CREATE TABLE qrtz_triggers (${names}, trigger_state text, prev_fire_time bigint);
        CREATE TABLE qrtz_fired_triggers (${names}, instance_name text);
        INSERT INTO qrtz_triggers VALUES ('s', 'g', 'a', 'g', 'lost', 'BLOCKED', 1), ('s', 'g', 'b', 'g', 'running', 'BLOCKED', 1),
          ('s', 'g', 'c', 'g', 'next', 'ACQUIRED', 1), ('s', 'g', 'd', 'g', 'lost', 'PAUSED_BLOCKED', 1), ('s', 'g', 'e', 'g', 'idle', 'WAITING', 1);
        INSERT INTO qrtz_fired_triggers VALUES ('s', 'g', 'x', 'g', 'running', 'node'), ('s', 'g', 'c', NULL, NULL, 'node')`);
      const backend = await database.backend();
      const { locks } = await listAll(backend, 'qrtz*');
      expect(locks).toMatchObject(
        ['a', 'd'].map((one) => ({
          ref: { name: `qrtz_triggers:s/g/${one}` },
          notes: [{ code: 'no-owner' }],
        })),
      );
      for (const lock of locks) await backend.release(lock, how, forever);
      expect(
        (await rowsOf('SELECT trigger_state FROM qrtz_triggers ORDER BY trigger_name')).flat(),
      ).toEqual(['WAITING', 'BLOCKED', 'ACQUIRED', 'PAUSED', 'WAITING']);
    });

    test('the jobs of Solid Queue and GoodJob are judged by the heartbeat of their process, and never released', async () => {
      await database.query(`CREATE TABLE solid_queue_processes (id int, last_heartbeat_at ${time});
        CREATE TABLE solid_queue_claimed_executions (id int, job_id int, process_id int, created_at ${time});
        CREATE TABLE good_job_processes (id int, updated_at ${time}, lock_type int);
        CREATE TABLE good_jobs (id int, locked_by_id int, locked_at ${time}, updated_at ${time}, finished_at ${time});
        INSERT INTO solid_queue_processes VALUES (1, ${ago(0)}), (2, ${ago(600)});
        INSERT INTO good_job_processes SELECT id, last_heartbeat_at, 0 FROM solid_queue_processes;
        INSERT INTO solid_queue_claimed_executions SELECT n, n, n, ${ago(900)} FROM (SELECT 1 n UNION SELECT 2 UNION SELECT 3) s;
        INSERT INTO good_jobs SELECT id, id, created_at, created_at, NULL FROM solid_queue_claimed_executions`);
      const backend = await database.backend();
      for (const table of ['solid_queue_claimed_executions', 'good_jobs']) {
        const { locks, tally } = await listAll(backend, `${table}:*`, { withClaims: false });
        expect(locks.map(isOverdue)).toEqual([false, true, true]);
        expect(tally.undescribedTables).toEqual([]);
        expect(
          await backend.release(await inspect(backend, `${table}:2`), how, forever),
        ).toMatchObject({ outcome: 'refused' });
      }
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

  describe('a guessed convention', () => {
    const database = useOwnDatabase(server, 'guessed');
    /** Without the key that the manual says to remove. */
    async function guessed(table: string) {
      const { tally } = await listAll(await database.backend(), undefined, { withClaims: false });
      const { convention = '' } = tally.undescribedTables?.find((one) => one.table === table) ?? {};
      const [, entry, reason] = /(table: .*), never-release: (.*) }/.exec(convention) ?? [];
      return { reason, backend: await database.backend(entry) };
    }

    test.each(['migrations_lock', 'schema_lock'])('%s is a migration lock', async (table) => {
      await database.query(`CREATE TABLE ${table} (lock_key varchar(191) PRIMARY KEY, locked boolean, acquired_at ${time}, released_at ${time});
        INSERT INTO ${table} VALUES ('km01', TRUE, ${ago(1)}, NULL)`);
      const { backend } = await guessed(table);
      expect(causeOf(await inspect(backend, table)).code).toBe('migration-lock');
      expect(await objections(backend, table)).toContain('owner-distinct');
    });

    test("Ghost's table is not free if it has no row", async () => {
      await database.query('DELETE FROM migrations_lock');
      const backend = await database.backend();
      const { code, text } = causeOf(await inspect(backend, 'migrations_lock'));
      expect(code).toBe('missing-row');
      await database.query(text.slice(text.indexOf('INSERT')));
      expect(await inspect(backend, 'migrations_lock')).toMatchObject({ state: 'free' });
    });

    test.each([
      ['app_migrations_lock', 'is_locked int', '1', 'app_migrations_lock'],
      ['import_lock', 'locked int', '1', 'import_lock'],
      [
        'exports',
        `id int NOT NULL, name text, locked_by text, locked_at ${time}`,
        "7, NULL, 'a', NULL",
        '7',
      ],
    ])('a row of %s needs no name', async (table, columns, row, name) => {
      await database.query(
        `CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES (${row})`,
      );
      const { backend } = await guessed(table);
      expect(await backend.release(await inspect(backend, name), how, forever)).toMatchObject({
        outcome: 'released',
      });
      expect(await inspect(backend, name)).toMatchObject({ state: 'free' });
    });

    test('leaves the owner and the expiry of the data alone', async () => {
      const columns = `id int NOT NULL, owner text, locked_by text, locked_at ${time}, valid_until ${time}, expires_at ${time}`;
      await database.query(`CREATE TABLE coupons (${columns});
        INSERT INTO coupons VALUES (91, 'anna', 'w', ${ago(1)}, NULL, NULL)`);
      const { backend } = await guessed('coupons');
      await backend.release(await inspect(backend, '91'), how, forever);
      expect((await database.query('SELECT * FROM coupons')).rows).toEqual([
        [91, 'anna', null, null, null, null],
      ]);
    });

    test('skips finished jobs, but not locks or open jobs with such a word in their name', async () => {
      const shown = ['archive_lock', 'history_mutex', 'incomplete_jobs', 'unfinished_jobs'];
      const tables = [...shown, 'background_task_completedtask', 'coupons_history'];
      for (const table of tables)
        await database.query(`CREATE TABLE ${table} (id int, locked_by text, locked_at ${time})`);
      const { undescribedTables = [] } = (
        await listAll(await database.backend(), undefined, { withClaims: false })
      ).tally;
      const found = undescribedTables.map(({ table }): string => table);
      expect(tables.filter((table) => found.includes(table))).toEqual(shown);
    });

    test('names the columns that it ignores, and a row that changes has a live holder', async () => {
      await database.query(`CREATE TABLE locks (name varchar(255) PRIMARY KEY, record_version_number bigint, data ${isMysql ? 'blob' : 'bytea'}, owner varchar(255));
        INSERT INTO locks VALUES ('report', 1, NULL, 'a')`);
      const { reason, backend } = await guessed('locks');
      expect(reason).toContain('record_version_number, data');
      const seen = await inspect(backend, 'report');
      const renew = () =>
        void database.query('UPDATE locks SET record_version_number = record_version_number + 1');
      expect(await backend.sample(seen, 'auto', forever, renew)).toMatchObject({
        outcome: 'renewed',
      });
      expect(await backend.release(seen, how, forever)).toMatchObject({ outcome: 'released' });
      expect((await database.query('SELECT * FROM locks')).rows).toEqual([]);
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
        const { locks, summary, stderr } = await operator.ls('--rate', '1000');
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
        const [table] = (await operator.ls()).summary.undescribedTables ?? [];
        const file = join(operator.folder, 'conventions.yaml');
        writeFileSync(file, `version: 1\nconventions: [${table?.convention}]`);
        const { locks } = await operator.ls('--conventions', file, '--stuck', '--observe', 'off');
        expect(locks).toMatchObject([{ name: 'stale', diagnosis: { cause: 'lease-overdue' } }]);
      });
    });
}
