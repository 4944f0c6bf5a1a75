/** Data is not a lock, a live holder is protected, and "free" requires evidence. */
import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { isOtherRecord } from '../../../../src/locks/model/lock.ts';
import { executeRelease } from '../../../../src/on-call/release/execute.ts';
import { AuditLog } from '../../../../src/on-call/release-log/audit-log.ts';
import { ConventionSet } from '../../../../src/locks/conventions/convention-set.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { LeaseStore } from '../../../../src/systems/sql/app/lease-store.ts';
import { builtInConventions } from '../../../../src/systems/sql/conventions/built-in.ts';
import { dialect as mysql } from '../../../../src/systems/sql/mysql/backend/dialect.ts';
import { dialect as postgres } from '../../../../src/systems/sql/postgres/backend/dialect.ts';
import { relay } from '../../../helpers/tcp.ts';
import { until } from '../../../helpers/until.ts';
import { collect, everyLock, forever } from '../../locks/backend/subject.ts';
import { dialoguePlan, objections, doubts } from '../../on-call/release/dialogue-plan.ts';
import {
  inspect,
  listAll,
  openSql,
  useOwnDatabase,
  type Session,
  type TestDatabase,
} from './database.ts';
import { lockFreeSchema, lookalikes } from './lock-free-schema.ts';

const how = { timeoutMs: 5000 };
const hourS = 3600;

export function describeEvidence(server: TestDatabase) {
  const { system } = server;
  const isMysql = system === 'mysql';
  const sleep = isMysql ? 'SLEEP(600)' : 'pg_sleep(600)';
  const utc = (seconds: number) =>
    `${isMysql ? 'UTC_TIMESTAMP(3)' : "timezone('utc', now())"} + INTERVAL '${seconds}' SECOND`;

  /** Starts a statement that does not finish, and returns a function that ends its session. */
  async function runForever(session: Session, statement: string) {
    void session.query(statement).catch(() => undefined);
    const find = isMysql
      ? `SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = ${session.id}`
      : `SELECT 1 FROM pg_stat_activity WHERE pid = ${session.id}`;
    const count = async (condition: string) =>
      (await server.query(`${find} AND ${condition}`)).count;
    await until(
      'it runs',
      async () => (await count(`${isMysql ? 'INFO' : 'query'} LIKE '%(600)%'`)) > 0,
    );
    return async () => {
      await server.query(
        isMysql ? `KILL ${session.id}` : `SELECT pg_terminate_backend(${session.id})`,
      );
      await until('it has ended', async () => (await count('TRUE')) === 0);
    };
  }

  describe('a schema without locks', () => {
    const database = useOwnDatabase(server, 'shop');
    beforeAll(async () => {
      const tables = lockFreeSchema(isMysql ? '`' : '"');
      expect(tables.length).toBeGreaterThanOrEqual(50);
      await database.query(tables.join(';'));
    });

    test('lists no lock, reads no row, and allows no release without an override', async () => {
      const backend = await database.backend();
      const { locks, tally } = backend.list(
        {
          ...everyLock,
          conventions: builtInConventions(system)
            .slice(1)
            .map(({ id }) => id),
        },
        forever,
      );
      expect(await collect(locks)).toEqual([]);
      expect(tally).toMatchObject({ read: 0, holes: [] });
      expect(tally.unreadTables?.toSorted()).toEqual(Object.keys(lookalikes).sort());
      const all = await collect(backend.list({ ...everyLock, all: true }, forever).locks);
      const rows = all.filter(({ recognition }) => recognition.convention !== 'session-lock');
      expect(rows.map(({ ref }) => ref.name).sort()).toEqual(
        Object.values(lookalikes)
          .map(([, name]) => name)
          .sort(),
      );
      for (const row of rows) {
        expect(isOtherRecord(row)).toBe(true);
        expect(await objections(backend, row.ref.name)).toContain('format-recognised');
      }
    });

    test.each([
      ['scheduler_lock', ''],
      ['billing_shedlock', ', note text'],
    ])('the table %s is listed, and released only with its convention', async (table, further) => {
      await database.query(`CREATE TABLE ${table} (name varchar(64), lock_until timestamp NULL, locked_at timestamp NULL, locked_by text${further});
        INSERT INTO ${table} (name, lock_until, locked_at, locked_by) VALUES ('a', '2037-01-01', '2020-01-01', 'node-1')`);
      const backend = await database.backend();
      const { locks } = await listAll(backend, `${table}:*`);
      expect(locks).toMatchObject([{ state: 'held', recognition: { confidence: 'low' } }]);
      expect(await objections(backend, `${table}:a`)).toEqual(['format-recognised']);
      const ref = { ...(await inspect(backend, `${table}:a`)).ref, convention: 'shedlock' };
      expect(await objections(backend, '', { ref })).toEqual([]);
    });
  });

  describe('times without a zone', () => {
    const database = useOwnDatabase(server, 'zones');
    beforeAll(() =>
      database.query(
        'CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp(3) NULL, locked_at timestamp(3) NULL, locked_by varchar(255))',
      ),
    );
    /** Writes local times, as ShedLock does by default. */
    const write = (name: string, zoneHours: number, leftS: number) =>
      database.query(
        `DELETE FROM shedlock; INSERT INTO shedlock VALUES ('${name}', ${utc(zoneHours * hourS + leftS)}, ${utc(zoneHours * hourS - 20)}, 'node-1')`,
      );
    const described = (zone: string) =>
      database.backend(
        `table: shedlock, columns: { name: name, owner: locked_by, expiry: lock_until, acquired: locked_at }, release: expire, time-zone: ${zone}`,
      );

    test.each([
      ['Pacific/Honolulu', -10, 1200, 'held'],
      ['Asia/Kolkata', 5.5, -10, 'free'],
      ['UTC', 0, 1200, 'held'],
    ])(
      'a ShedLock row from %s is unknown until its zone is declared',
      async (zone, hours, leftS, state) => {
        await write('nightly', hours, leftS);
        expect((await listAll(await database.backend(), 'night*')).locks).toMatchObject([
          { state: 'unknown', notes: [{ code: 'zone-unknown' }] },
        ]);
        expect(await inspect(await described(zone), 'nightly')).toMatchObject({ state });
      },
    );

    test('a release needs no zone, detects a renewal, and leaves the row free in every zone', async () => {
      await write('nightly', -5, 1200);
      const backend = await database.backend();
      const renewed = await inspect(backend, 'nightly');
      await database.query("UPDATE shedlock SET lock_until = lock_until + INTERVAL '5' SECOND");
      expect(await backend.release(renewed, how, forever)).toMatchObject({ outcome: 'refused' });
      const { detail, refusedBy } = await dialoguePlan(backend, 'nightly');
      expect(refusedBy).toEqual([]);
      expect(await backend.release(detail, how, forever)).toMatchObject({ outcome: 'released' });
      expect(await inspect(backend, 'nightly')).toMatchObject({ state: 'free' });
      expect(
        (await database.query(`SELECT 1 FROM shedlock WHERE lock_until < ${utc(-12 * hourS)}`))
          .count,
      ).toBe(1);
    });

    test('a lease that may end within five minutes requires an override', async () => {
      await write('nightly', -5, 200);
      expect(await doubts(await database.backend(), 'nightly')).toContain('no-renewal');
    });

    test.each([-10, -3.5, 0, 5.75, 14])(
      'an application test follows a ShedLock row at UTC%d',
      async (hours) => {
        const conventions = new ConventionSet([], builtInConventions(system));
        const store = new LeaseStore(
          isMysql ? mysql : postgres,
          parseTarget(database.url()),
          conventions,
        );
        onTestFinished(() => {
          store.close();
        });
        await write('bill', hours, -1);
        expect(await store.find()).toEqual([]);
        await write('bill', hours, 600);
        const entries = await store.read('bill');
        expect(entries.map(({ ttlMs = 0 }) => Math.ceil(ttlMs / 300_000))).toEqual([2]);
        await store.end('bill', entries);
        expect(await store.find()).toEqual([]);
      },
    );

    test('a heartbeat in the future is reported as clock skew, with its size', async () => {
      const time = `${utc(2 * hourS + 1800)}${isMysql ? '' : ") AT TIME ZONE ('UTC'"}`;
      await database.query(`CREATE TABLE scheduled_tasks (task_name varchar(9), task_instance varchar(9), picked boolean, picked_by text, version int, last_heartbeat ${isMysql ? 'timestamp(6) NULL' : 'timestamptz'});
        INSERT INTO scheduled_tasks VALUES ('mail', '1', TRUE, 'node-1', 1, (${time}))`);
      const size = expect.stringMatching(/2h.* in the future/) as string;
      expect(await inspect(await database.backend(), 'mail/1')).toMatchObject({
        lease: { reason: size },
        notes: [{ code: 'clock-skew', text: size }],
      });
    });
  });

  describe('migration tables', () => {
    const database = useOwnDatabase(server, 'migrations');
    const name = 'databasechangeloglock';
    beforeAll(() =>
      database.query(`CREATE TABLE ${name} (id int PRIMARY KEY, locked boolean NOT NULL, lockgranted timestamp NULL, lockedby varchar(255));
        INSERT INTO ${name} (id, locked) VALUES (1, FALSE), (1000, FALSE), (1001, FALSE)`),
    );
    const lockAs = (owner: string) =>
      database.query(
        `UPDATE ${name} SET locked = TRUE, lockgranted = ${utc(0)}, lockedby = '${owner}' WHERE id = 1`,
      );

    test("Keycloak's three rows are one lock, which SELECT FOR UPDATE holds", async () => {
      const [backend, keycloak] = [await database.backend(), await database.session()];
      const { locks, tally } = await listAll(backend, name);
      expect([locks, tally.outOfReach]).toEqual([[], undefined]);
      await keycloak.query(`BEGIN; SELECT id FROM ${name} WHERE id = 1000 FOR UPDATE`);
      expect((await listAll(backend, name)).locks).toMatchObject([{ state: 'held' }]);
      expect(await inspect(backend, name)).toMatchObject({ state: 'held' });
      await keycloak.query('COMMIT');
      expect(await inspect(backend, name)).toMatchObject({ state: 'free' });
    });

    test('a row lock that another migration waits for is listed once, with its session', async () => {
      const [holder, waiter] = [await database.session(), await database.session()];
      const backend = await database.backend();
      const lockRow = `BEGIN; SELECT id FROM ${name} WHERE id = 1000 FOR UPDATE`;
      await holder.query(lockRow);
      const proceeds = waiter.query(`${lockRow}; COMMIT`);
      const locks = await until('the waiter is listed', async () => {
        // InnoDB refreshes its tables only after 100 ms without a read.
        await delay(isMysql ? 120 : 0);
        const all = (await listAll(backend)).locks;
        return all.every(({ chain }) => chain?.length === 2) && all;
      });
      expect(locks).toMatchObject([
        {
          ref: { name },
          holders: { value: [{ owner: holder.id }] },
          notes: [{ code: 'migration-lock' }],
          chain: [{ session: holder.id }, { session: waiter.id, waitsFor: `a row of ${name}` }],
        },
      ]);
      expect(
        await backend.release(await inspect(backend, name), { ...how, endSession: true }, forever),
      ).toMatchObject({ outcome: 'released' });
      await proceeds;
    });

    test('a Knex table with two free rows is not free', async () => {
      await database.query(`CREATE TABLE knex_migrations_lock (${isMysql ? '`index`' : 'index'} int, is_locked int);
        INSERT INTO knex_migrations_lock VALUES (1, 0), (2, 0)`);
      const backend = await database.backend();
      const broken = { state: 'unknown', identity: undefined, notes: [{ code: 'extra-rows' }] };
      expect((await listAll(backend, 'knex*')).locks).toMatchObject([broken]);
      expect(await objections(backend, 'knex_migrations_lock')).toContain('format-recognised');
    });

    test('a session that changes the schema protects the lock, also if it starts after the plan', async () => {
      await lockAs('deploy (192.0.2.1)');
      const backend = await database.backend();
      const early = await dialoguePlan(backend, name);
      expect(early.refusedBy).toEqual([]);
      expect(early.detail.evidence.find((one) => one.name === 'active-sessions')).toMatchObject({
        finding: { value: expect.stringContaining('does not name its holder') as string },
      });
      const end = await runForever(
        await database.session(),
        `/* change set 7 */ CREATE TABLE slow AS SELECT 1 AS n FROM (SELECT ${sleep}) s`,
      );
      expect(await objections(backend, name)).toEqual(['owner-connection', 'no-migration']);
      // MariaDB cannot report the columns of the new table until the statement ends.
      const entry = `table: ${name}, columns: { name: id, held: locked }, migration: true`;
      const { locks, tally } = await listAll(await database.backend(entry), name);
      expect(locks).toMatchObject([{ recognition: { convention: 'jobs' } }]);
      expect(tally.outOfReach).toEqual(
        isMysql ? [expect.stringMatching(/^table slow .* locked by session \d+/)] : undefined,
      );
      const options = { ...how, operator: { user: 'u', host: 'h' }, verifyMs: 0, notifyMs: 0 };
      // A release that got as far as this log would fail differently.
      const { result } = await executeRelease(
        backend,
        early,
        await AuditLog.open('/dev/null'),
        options,
        forever,
      );
      expect(result).toMatchObject({
        outcome: 'refused',
        reason: expect.stringContaining('migration') as string,
      });
      await end();
      expect(await objections(backend, name)).toEqual([]);
      expect((await database.query(`SELECT id FROM ${name} WHERE locked`)).rows).toEqual([[1]]);
    });

    test.each(['deploy (127.0.0.1)', `${hostname()} (192.0.2.1)`])(
      "a session from the owner's host protects the lock",
      async (owner) => {
        await lockAs(owner);
        expect(await objections(await database.backend(), name)).toEqual(['owner-connection']);
      },
    );

    test('sessions that the account cannot see are missing evidence', async () => {
      await lockAs('deploy (192.0.2.1)');
      await database.query(`GRANT SELECT, UPDATE ON ${name} TO stranger`);
      const { unverified } = await dialoguePlan(
        await database.backend(undefined, 'stranger'),
        name,
      );
      expect(unverified).toMatchObject([
        { name: 'owner-connection', remedy: expect.stringMatching(/^grant /) as string },
      ]);
    });
  });

  describe('ending a session', () => {
    test('requires an override while it executes a statement', async () => {
      const [holder, backend] = [await server.session(), await server.backend()];
      await holder.query(server.lock(501));
      expect(await objections(backend, '501', { endSession: true })).toEqual([]);
      const end = await runForever(holder, `SELECT ${sleep}`);
      expect(await objections(backend, '501', { endSession: true })).toEqual(['owner-connection']);
      await end();
    });

    test('has an unknown outcome if the reply is lost', async () => {
      await (await server.session()).query(server.lock(502));
      const lossy = await relay(Number(new URL(server.url()).port), (bytes, connection) => {
        if (/pg_terminate_backend|KILL /.test(bytes.toString())) connection.dropReplies();
      });
      const backend = await openSql(
        server.url().replace(/:\d+\//, `:${lossy.port}/`),
        undefined,
        1500,
      );
      onTestFinished(async () => {
        await backend.close();
        await lossy.stop();
      });
      const result = await backend.release(
        await inspect(backend, '502'),
        { ...how, endSession: true },
        forever,
      );
      expect(result).toMatchObject({
        outcome: 'unknown',
        reason: expect.stringContaining('no longer holds') as string,
      });
    });
  });
}
