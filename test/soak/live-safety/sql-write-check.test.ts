/** `run` and `test` look at what the user's database holds before the user's code writes to it. */
import { beforeEach, describe, expect, test } from 'vitest';
import { appSystems } from '../../../src/systems/registry.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { fencepost, inShell } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { numbers, refused, started, testWith } from '../../helpers/write-check.ts';

describe.each(['postgres', 'mysql'] as const)('%s', (type) => {
  const server = useLab({ system: type });
  const urlOf = (database: string) => server.target.replace(/[^/]*$/, database);
  const withSql = async (url: string, script: string, query?: string) => {
    const connection = await (await appSystems()).get(type)?.dependency?.open(url);
    await connection?.sql?.execute(script);
    const rows = query === undefined ? [] : await connection?.sql?.query(query);
    await connection?.close();
    return Number(rows?.[0]?.n);
  };
  const walletRows = (database: string) =>
    withSql(urlOf(database), '', 'SELECT count(*) AS n FROM wallet');
  beforeEach(async () => {
    for (const database of ['shop', 'shop_test', 'shop_production'])
      await withSql(server.target, `DROP DATABASE IF EXISTS ${database}`);
  });
  const create = async (database: string, rows?: number) => {
    await withSql(server.target, `CREATE DATABASE ${database}`);
    if (rows === undefined) return;
    const values = numbers(rows).map((id) => `(${id}, 100, 0)`);
    await withSql(
      urlOf(database),
      `CREATE TABLE wallet (id int, balance int, fence bigint); INSERT INTO wallet VALUES ${values.join()}`,
    );
  };
  /** @param edit a shell command that changes the files of `run init` */
  const runTemplate = (url: string, flags = '', edit = 'true') =>
    inShell(`cd ${scratchFolder()}; export XDG_STATE_HOME=$PWD
      fencepost run init --database ${type} && ${edit} &&
      sed -i '/^faults:/d' wallet.yaml && echo 'faults: [crash]' >>wallet.yaml &&
      fencepost run wallet.yaml --lab --resource '${url}' ${flags}`);
  const addDrop = "sed -i '1a DROP TABLE IF EXISTS wallet, credit;' setup.sql";

  test('run refuses much data, until --allow-writes names the database', async () => {
    await create('shop', 5000);
    const { code, stderr } = await runTemplate(urlOf('shop'), '', addDrop);
    expect([code, stderr]).toEqual([5, expect.stringContaining('has 5,000 rows')]);
    expect(await walletRows('shop')).toBe(5000);
    expect((await runTemplate(urlOf('shop'), '--allow-writes resource/shop', addDrop)).code).toBe(
      0,
    );
    expect(await walletRows('shop')).toBe(1);
  });

  test('run refuses a production name', async () => {
    await create('shop_production');
    const { code, stderr } = await runTemplate(urlOf('shop_production'));
    expect([code, stderr]).toEqual([5, expect.stringContaining('production name')]);
  });

  test('the template replaces its own tables, and no other', async () => {
    await create('shop', 3);
    expect((await runTemplate(urlOf('shop'), '--allow-writes resource')).code).toBe(2);
    expect((await runTemplate(urlOf('shop'))).code).toBe(5);
    expect(await walletRows('shop')).toBe(3);
    await withSql(urlOf('shop'), 'DROP TABLE wallet');
    for (const attempt of ['first', 'second']) {
      const { code, stderr } = await runTemplate(urlOf('shop'));
      expect(code, attempt + stderr).toBe(0);
    }
  });

  const testOn = (url: string, step: object) =>
    testWith({ dependencies: { db: { type, url } } }, [step]);
  const emptyWallet = { sql: { on: 'db', query: 'DELETE FROM wallet' } };

  test('the run folder has no secret of a row that the program prints', async () => {
    await create('shop_test');
    await withSql(
      urlOf('shop_test'),
      "CREATE TABLE users (api_token text); INSERT INTO users VALUES ('tok_5f3a9c1e77')",
    );
    const app = { command: 'cat row; exit 1' };
    const spec = { app, dependencies: { db: { type, url: urlOf('shop_test') } } };
    const run = testWith(spec, [], { row: "(1, 'tok_5f3a9c1e77')" });
    const { stdout, stderr } = await run('--lab', '--allow-writes', 'db/*');
    const folder = /report in (.*)\/report.html/.exec(stderr)?.[1] ?? '';
    const found = await inShell(`grep -rh "(1, " ${folder}`);
    expect(found.stdout).toContain("(1, '***')");
    expect(stdout + stderr + found.stdout).not.toContain('tok_');
  });

  test('consent for one database does not cover another that the account can write', async () => {
    await create('shop', 3);
    await create('shop_test', 3);
    const step = { command: 'gunzip -c seed.sql.gz | ./load' };
    const run = testOn(urlOf('shop_test'), step);
    expect(await run('--lab')).toMatchObject(refused('Use an account that cannot write'));
    expect(await run('--lab', '--allow-writes', 'db')).toMatchObject(refused('db/shop.'));
    expect(await run('--lab', '--allow-writes', 'db,db/shop')).toMatchObject(started);
    const account = type === 'mysql' ? 'tester@localhost' : 'tester';
    await withSql(urlOf('shop'), `CREATE USER ${account}; GRANT SELECT ON wallet TO ${account}`);
    await withSql(urlOf('shop_test'), `GRANT SELECT, DELETE ON wallet TO ${account}`);
    const limited = testOn(urlOf('shop_test').replace(/\/\/[^@]*/, '//tester'), step);
    expect(await limited('--lab', '--allow-writes', 'db')).toMatchObject(started);
  });

  test.each([
    ['shop_test', 5000],
    ['shop_production', 3],
  ])('only its name allows %s with %d rows', async (database, rows) => {
    await create(database, rows);
    const run = testOn(urlOf(database), emptyWallet);
    const flag = `--allow-writes db/${database}.`;
    expect(await run('--lab')).toMatchObject(refused(flag));
    expect(await run('--lab', '--allow-writes', 'db')).toMatchObject(refused(flag));
    expect(await walletRows(database)).toBe(rows);
    expect(await run('--lab', '--allow-writes', `db/${database}`)).toMatchObject(started);
    expect(await walletRows(database)).toBe(0);
  });

  test('--lab does not use the database in FENCEPOST_RESOURCE', async () => {
    const { code, stderr } = await fencepost(['run', 'check-then-delete', '--lab', '--dry-run'], {
      FENCEPOST_RESOURCE: server.target,
    });
    expect([code, stderr]).toEqual([0, expect.not.stringContaining('live database')]);
  });

  test('a table that the account can empty but not read is not empty', async () => {
    await create('shop', 3);
    const account = type === 'mysql' ? 'blind@localhost' : 'blind';
    await withSql(urlOf('shop'), `CREATE USER ${account}; GRANT DELETE ON wallet TO ${account}`);
    const { code, stderr } = await runTemplate(urlOf('shop').replace(/\/\/[^@]*/, '//blind'));
    expect([code, stderr]).toEqual([5, expect.stringContaining('could not be counted')]);
  });

  if (type === 'postgres')
    test('run counts the schemas outside the search path too', async () => {
      await create('shop', 3);
      await withSql(urlOf('shop'), 'CREATE SCHEMA chaos');
      const url = `${urlOf('shop')}?schema=chaos`;
      expect((await runTemplate(url)).code).toBe(5);
      expect((await runTemplate(url, '--allow-writes resource')).code).toBe(0);
      expect(await walletRows('shop')).toBe(3);
    });
});
