/** Logins and privileges that only MySQL 8 has. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { createConnection } from 'mysql2';
import { expect, onTestFinished, test } from 'vitest';
import { forever } from '../../contract/locks/backend/subject.ts';
import { inspect, useDatabase } from '../../contract/systems/sql/database.ts';
import { allSavedText, expectExit, fixture, scratchFolder } from '../../helpers/app-harness.ts';
import { useCondaForgeServer } from '../../helpers/conda-forge.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { until } from '../../helpers/until.ts';

useCondaForgeServer('mysql', 'mysql-server=8.4.2', 'mysqld');
const database = useDatabase('mysql');
const { query } = database;
const password = 'account-passphrase';
const ending = { timeoutMs: 20_000, endSession: true };
let accounts = 0;

/** Returns the URL of an account that has never logged in. */
async function newAccount(requirement = '') {
  const user = `user${(accounts += 1)}`;
  await query(`CREATE USER ${user} IDENTIFIED BY '${password}' ${requirement};
    GRANT ALL ON app.* TO ${user}; GRANT RELOAD ON *.* TO ${user}; GRANT SELECT ON performance_schema.* TO ${user}`);
  return database.url(`${user}:${password}`);
}

/** The certificate authority that the server generated. Its certificates name no host. */
async function caFile() {
  const file = join(scratchFolder(), 'ca.pem');
  copyFileSync(join(String((await query('SELECT @@datadir')).rows[0]?.[0]), 'ca.pem'), file);
  return file;
}

test.each([
  ['', 0],
  ['?sslmode=disable', 0],
  ['?useSSL=false&allowPublicKeyRetrieval=true', 0],
  ['?sslmode=disable&allowPublicKeyRetrieval=false', 4],
])('ls as a new account with "%s" exits %i', async (options, exitCode) => {
  const { code, stderr } = await fencepost(['ls', '--target', (await newAccount()) + options]);
  expect(code, stderr).toBe(exitCode);
  if (exitCode !== 0) expect(stderr).toContain('allowPublicKeyRetrieval=true');
});

test.each([
  ['', ''],
  ['', '?sslmode=disable'],
  ['REQUIRE SSL', ''],
  ['REQUIRE SSL', '?sslmode=verify-ca&sslrootcert=CA_FILE'],
])('test finds the bug as a new account with "%s" and "%s"', async (requirement, options) => {
  const url = (await newAccount(requirement)) + options.replace('CA_FILE', await caFile());
  const setup = `DROP TABLE IF EXISTS payment; CREATE TABLE payment (n int); FLUSH PRIVILEGES`;
  const spec = {
    version: 1,
    name: 'payment',
    app: {
      command: [process.execPath, fixture('mysql-payment.js')],
      env: { LOCK_URL: '${lock.url}', DB_URL: '${db.url}' },
    },
    lock: { system: 'redis' },
    faults: ['pause'],
    dependencies: { db: { type: 'mysql', url } },
    setup: [{ sql: { on: 'db', query: setup } }],
    invariants: [
      { sql: { name: 'paid-once', on: 'db', query: 'SELECT n FROM payment LIMIT 1, 1', rows: 0 } },
    ],
  };
  const { findings, out, stdout, stderr } = await expectExit(1, spec, '--allow-writes', 'db');
  expect(findings.map(({ invariant }) => invariant)).toContain('paid-once');
  expect(allSavedText(out) + stdout + stderr).not.toContain(password);
});

test("the plan says that a SYSTEM_USER's session cannot be ended", async () => {
  await query(`CREATE USER operator, blind; GRANT CONNECTION_ADMIN, PROCESS ON *.* TO operator, blind;
    GRANT SELECT ON *.* TO operator; GRANT SELECT ON app.* TO blind`);
  await (await database.session()).query(database.lock(1));
  await (await database.session('reader')).query(database.lock(2));
  const resultOf = async (user: string, name: string) => {
    const backend = await database.backend({ user });
    return (await backend.preflight(await inspect(backend, name), ending, forever)).result;
  };
  expect(await resultOf('operator', '1')).toBe('denied');
  expect(await resultOf('operator', '2')).toBe('ok');
  expect(await resultOf('blind', '1')).toBe('unchecked');
});

test('a session is ended with mysql.rds_kill, if the account may not use KILL', async () => {
  await query('CREATE PROCEDURE mysql.rds_kill(thread BIGINT) KILL thread');
  await query(`CREATE USER master; GRANT SELECT ON app.* TO master; GRANT PROCESS ON *.* TO master;
    GRANT EXECUTE ON PROCEDURE mysql.rds_kill TO master`);
  const [holder, backend] = [
    await database.session('reader'),
    await database.backend({ user: 'master' }),
  ];
  await holder.query(database.lock(3));
  const stale = await inspect(backend, '3');
  await holder.query("SELECT RELEASE_LOCK('3')");
  expect(await backend.release(stale, ending, forever)).toMatchObject({ outcome: 'already-gone' });
  await holder.query(database.lock(3));
  const result = await backend.release(await inspect(backend, '3'), ending, forever);
  expect(result).toMatchObject({ outcome: 'released' });
  expect((await query("SELECT IS_USED_LOCK('3')")).rows).toEqual([[null]]);
});

test('Q08 counts a binlog reader as a replica only if it registers', async () => {
  const stateWith = async (registers: boolean, dumps: number) => {
    const reader = createConnection(database.url()).on('error', () => undefined);
    onTestFinished(() => {
      reader.destroy();
    });
    const commands = reader as unknown as Record<
      '_registerSlave' | '_binlogDump',
      (options: object, done: () => void) => void
    >;
    const options = { serverId: 100 + dumps, binlogPos: 4, filename: '', flags: 0 };
    await reader.promise().query("SET @source_binlog_checksum = 'NONE'");
    if (registers) await promisify(commands._registerSlave.bind(reader))(options);
    commands._binlogDump(options, () => undefined);
    // mysql2 cannot parse the events, and would close the connection at the first one.
    reader.pause();
    const sessions = "SELECT 1 FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump'";
    await until('it reads the log', async () => (await query(sessions)).count === dumps);
    return (await fencepost(['audit', '--target', database.url(), '--check', 'Q08'])).code;
  };
  expect([await stateWith(false, 1), await stateWith(true, 2)]).toEqual([0, 1]);
});
