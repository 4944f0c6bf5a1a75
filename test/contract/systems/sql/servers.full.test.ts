/** What only one of the databases has, and the audit. */
import pg from 'pg';
import { describe, expect, onTestFinished, test } from 'vitest';
import { allChecks } from '../../../helpers/audit-checks.ts';
import { until } from '../../../helpers/until.ts';
import {
  all,
  auditOf,
  judgementsOf,
  statesOf,
  testClaims,
} from '../../release-gate/audit/stage.ts';
import { forever } from '../../locks/backend/subject.ts';
import {
  connect,
  inSeconds,
  inspect,
  listAll,
  openSql,
  useDatabase,
  type TestDatabase,
} from './database.ts';
import { javaHashCode } from '../../../../src/systems/sql/backend/known-keys.ts';
import { startPooler } from './pooler.ts';

const ending = { timeoutMs: 20_000, endSession: true };

async function expectAudit(url: string, state: Parameters<typeof all>[0], list: string) {
  const ids = list.split(' ');
  const checks = allChecks.filter(({ id }) => ids.includes(id));
  const overrides = new Map(
    checks.find(({ id }) => id === 'Q05')?.thresholds?.map((one) => [one, 0]),
  );
  const report = await auditOf(openSql(url), checks, { leaseMs: 10_000, overrides });
  expect(statesOf(judgementsOf(report), ids)).toEqual(all(state, ids));
}

function testTableChecks({ query, url, system }: TestDatabase) {
  test('audits lease tables', async () => {
    const quoted = (name: string) => (system === 'mysql' ? `\`${name}\`` : name);
    await query(`INSERT INTO job_lease VALUES ('a', 'w', 1, ${inSeconds(600)});
      CREATE TABLE databasechangeloglock (id int PRIMARY KEY, locked boolean, lockgranted timestamp NULL, lockedby text)`);
    await expectAudit(url('reader'), 'pass', 'Q01 Q02 Q03 Q04 Q06 X03');
    await expectAudit(url('stranger'), 'unknown', 'Q01 Q02 Q06 X02');
    await expectAudit(url(), 'not-applicable', 'Q08');
    await query(`UPDATE job_lease SET lease_until = NULL; INSERT INTO databasechangeloglock VALUES (1, TRUE, '2020-01-01', 'deploy');
      CREATE TABLE cache_locks (${quoted('key')} text, owner text, expiration int); CREATE TABLE knex_migrations_lock (${quoted('index')} int, is_locked int)`);
    await expectAudit(url(), 'fail', 'Q01 Q02 Q03 Q06 Q07 X03');
    // No time zone can bring this expiry within a day.
    await query(`DELETE FROM job_lease;
      CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp NULL, locked_at timestamp NULL, locked_by text);
      INSERT INTO shedlock VALUES ('far', ${inSeconds(9 * 86_400)}, ${inSeconds(0)}, 'host')`);
    await expectAudit(url(), 'fail', 'Q01');
    await query('DROP TABLE shedlock');
  });
}

describe('PostgreSQL', () => {
  const database = useDatabase('postgres', { max_prepared_transactions: '1' });
  const { url, query } = database;
  testTableChecks(database);

  test('one of two shared holders is ended by --holder', async () => {
    const [one, other, backend] = [
      await database.session(),
      await database.session(),
      await database.backend(),
    ];
    for (const session of [one, other])
      await session.query('SELECT pg_advisory_lock_shared(-1, 2)');
    expect(await inspect(backend, '(-1, 2)')).toMatchObject({
      mode: 'shared',
      identity: undefined,
    });
    expect(
      await backend.release(await inspect(backend, '-1,2', one.id), ending, forever),
    ).toMatchObject({ outcome: 'released' });
    expect(await inspect(backend, '-1,2')).toMatchObject({
      holders: { value: [{ owner: other.id }] },
    });
  });

  test('a prepared transaction holds without a session', async () => {
    await query("BEGIN; SELECT pg_advisory_xact_lock(5); PREPARE TRANSACTION 'stuck'");
    const backend = await database.backend();
    const seen = await inspect(backend, '5');
    expect(seen).toMatchObject({ state: 'held', notes: [{ code: 'no-session' }] });
    expect(await backend.release(seen, ending, forever)).toMatchObject({ outcome: 'refused' });
    await query("ROLLBACK PREPARED 'stuck'");
  });

  test('keys are per database, and those of migration tools are named', async () => {
    await query('CREATE DATABASE app');
    const appUrl = url().replace(/postgres$/, 'app');
    const [session, backend] = [await connect(appUrl), await openSql(appUrl)];
    for (const [tool, key] of [
      ['Rails', '6939591962871035475'],
      ['Flyway', '77433833903597'],
      ['Flyway', String(0x466c79776179 + javaHashCode('"billing"."history"'))],
      ['Prisma', '72707369'],
    ] as const) {
      await session.query('SELECT pg_advisory_lock(?)', key);
      expect((await inspect(backend, key)).recognition.title).toContain(tool);
    }
    expect(await listAll(await database.backend(), '7*')).toMatchObject({
      locks: [],
      tally: { hints: [expect.stringContaining('"app"')] },
    });
    await Promise.all([session.close(), backend.close()]);
  });

  test('a stopped server process keeps its lock, so the outcome is unknown', async () => {
    const [holder, backend] = [await database.session(), await database.backend()];
    await holder.query(database.lock(6));
    process.kill(Number(holder.id), 'SIGSTOP');
    onTestFinished(() => void process.kill(Number(holder.id), 'SIGCONT'));
    expect(
      await backend.release(await inspect(backend, '6'), { ...ending, timeoutMs: 200 }, forever),
    ).toMatchObject({ outcome: 'unknown' });
  });

  test('a lock stranded in a pooler is found and released through it', async () => {
    const pooled = await startPooler(url());
    await expectAudit(pooled, 'unknown', 'Q04');
    const [client, backend] = [await connect(pooled), await openSql(pooled)];
    await client.query(database.lock(7));
    await expectAudit(pooled, 'fail', 'Q04');
    expect((await client.query('SHOW statement_timeout')).rows).toEqual([['0']]);
    expect(await backend.release(await inspect(backend, '7'), ending, forever)).toMatchObject({
      outcome: 'released',
    });
    expect((await query('SELECT pg_try_advisory_xact_lock(7)')).rows).toEqual([[true]]);
    await Promise.all([client.close(), backend.close()]);
  });

  test.each([
    ['billing', 'renewed'],
    ['fencepost-4711', 'not-applicable'],
  ])('statements of %s in the session of a holder are %s', async (application, outcome) => {
    const [client, backend] = [await connect(url()), await openSql(url())];
    await client.query(database.lock(9));
    // A pooler gives the session the name of the client whose statement it runs.
    await client.query(`SET application_name = '${application}'`);
    const work = (): void => void client.query('SELECT 1').catch(() => undefined);
    const sample = await backend.sample(await inspect(backend, '9'), 1500, forever, work);
    expect(sample.outcome).toBe(outcome);
    await Promise.all([client.close(), backend.close()]);
  });

  test('audits waiters, timeouts and replication', async () => {
    await query(
      "ALTER DATABASE postgres SET tcp_keepalives_idle = 60; ALTER DATABASE postgres SET idle_in_transaction_session_timeout = '5min'",
    );
    await expectAudit(url(), 'pass', 'Q05 Q07');
    await query(database.lock(8));
    void (await database.session()).query(database.lock(8)).catch(() => undefined);
    await until(
      'it waits',
      async () => (await query('SELECT FROM pg_locks WHERE NOT granted')).count > 0,
    );
    const consumer = new pg.Client(`${url()}?replication=database`);
    await consumer.connect();
    await expectAudit(url(), 'not-applicable', 'Q08');
    await consumer.end();
    const replica = new pg.Client(`${url()}?replication=true`);
    await replica.connect();
    await expectAudit(url(), 'fail', 'Q05 Q08');
    await expectAudit(url('stranger'), 'unknown', 'Q05');
    await query("ALTER SYSTEM SET synchronous_standby_names = '*'");
    await query('SELECT pg_reload_conf()');
    await until(
      'it applies',
      async () => (await query('SHOW synchronous_standby_names')).rows[0]?.[0] === '*',
    );
    await expectAudit(url(), 'pass', 'Q08');
    await replica.end();
  });
});

describe('MariaDB without instrumentation', () => {
  const database = useDatabase('mysql', { 'performance-schema': 'OFF' });
  testTableChecks(database);

  test('the listing is incomplete until the plugin is installed, and names still work', async () => {
    await (
      await database.session()
    ).query("SELECT GET_LOCK('pRivate', 0), GET_LOCK('prisma_migrate', 0)");
    const backend = await database.backend();
    expect(await listAll(backend, 'p*')).toMatchObject({
      locks: [{ ref: { name: 'prisma_migrate' } }],
      tally: { outOfReach: [expect.stringContaining('metadata_lock_info')] },
    });
    const seen = await inspect(backend, 'pRivate');
    expect(seen).toMatchObject({ state: 'held', waiters: { kind: 'unknown' } });
    await database.query("INSTALL SONAME 'metadata_lock_info'");
    const { locks, tally } = await listAll(backend, 'p*');
    expect([locks.length, tally.outOfReach]).toEqual([2, undefined]);
  });

  test('a migration row that is set but not committed is held', async () => {
    await (await database.session()).query('BEGIN; INSERT INTO knex_migrations_lock VALUES (1, 1)');
    expect(await inspect(await database.backend(), 'knex_migrations_lock')).toMatchObject({
      state: 'held',
      identity: undefined,
    });
  });
});

testClaims('sql/audit');
