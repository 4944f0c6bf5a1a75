/** A temporary MySQL or MariaDB server accepts the login and the database of a program's own configuration. */
import mysql, { type ConnectionOptions } from 'mysql2/promise';
import { expect, it, onTestFinished } from 'vitest';
import { openMysqlService } from '../../../src/systems/sql/mysql/app/app-service.ts';
import { useAdaptedServer } from './own-logins.ts';
import { changedRows } from './server-data.contract.ts';

const wallet =
  'CREATE TABLE wallet (id int PRIMARY KEY, balance int); INSERT INTO wallet VALUES (1, 0);';
const objects = `CREATE TABLE entry (id int AUTO_INCREMENT PRIMARY KEY, wallet int, FOREIGN KEY (wallet) REFERENCES wallet (id));
  CREATE FUNCTION twice (n int) RETURNS int DETERMINISTIC RETURN 2 * n;
  CREATE VIEW z_doubled AS SELECT twice(balance) AS n FROM wallet; CREATE VIEW a_total AS SELECT SUM(n) AS n FROM z_doubled;
  CREATE TRIGGER booked AFTER INSERT ON entry FOR EACH ROW UPDATE wallet SET balance = balance + 10;`;
const deposit = 'UPDATE wallet SET balance = 10';

export function describeMysqlLogins(): void {
  const at = useAdaptedServer('mysql');
  const execute = async (script: string) => at.server.sql?.execute(script);
  const balances = async () => at.server.sql?.query('SELECT balance FROM wallet');
  const logIn = async (login: ConnectionOptions = {}) => {
    const stock = { user: 'shop', password: 'whatever', database: 'shop_development' };
    const client = await mysql.createConnection({
      host: '127.0.0.1',
      port: at.port,
      allowPublicKeyRetrieval: true,
      ...stock,
      ...login,
    });
    onTestFinished(() => client.end());
    return client;
  };

  it.each([
    ['a login', {}, [deposit]],
    ['root with a password', { user: 'root' }, [deposit]],
    ['the name in the templates', { database: 'app' }, [deposit]],
    ['USE', { database: '' }, ['USE `my-shop`', deposit]],
    ['a qualified name', { database: '' }, ['UPDATE shop.wallet SET balance = 10']],
  ])('gives the prepared data to %s', async (_, login, statements) => {
    await execute(wallet);
    const client = await logIn(login);
    for (const statement of statements) await client.query(statement);
    expect(await balances()).toEqual([{ balance: '10' }]);
  });

  it('moves every kind of object, and compares the rows with an earlier snapshot', async () => {
    await execute(wallet + objects);
    await at.server.data?.snapshot();
    const client = await logIn();
    await client.execute('INSERT INTO shop_development.entry (wallet) VALUES (?)', [1]);
    expect(await at.server.sql?.query('SELECT n FROM a_total')).toEqual([{ n: '20' }]);
    const changes = await at.server.data?.changes?.(100, () => false);
    expect(changedRows(changes?.tables)).toEqual(['+entry 1,1', '+wallet 1,10', '-wallet 1,0']);
  });

  it('keeps the name after an erase, so that a snapshot stays valid', async () => {
    await logIn();
    await at.server.erase();
    await execute(wallet);
    const restore = await at.server.data?.snapshot();
    await (await logIn()).query(deposit);
    expect(await restore?.()).toBe(true);
    expect(await balances()).toEqual([{ balance: '0' }]);
  });

  it('lets a step create the database before each run, and keeps a second one apart', async () => {
    for (let run = 0; run < 2; run += 1) {
      await at.server.erase();
      await (await logIn({ database: '' })).query('CREATE DATABASE shop_development');
      for (const database of ['shop_development', 'queue'])
        await (await logIn({ database, multipleStatements: true })).query(wallet);
      await (await logIn({ database: 'queue' })).query(deposit);
      expect(await balances()).toEqual([{ balance: '0' }]);
    }
  });

  it('finds the name in saved data', async () => {
    await execute(wallet);
    await logIn();
    await at.server.close();
    const next = await openMysqlService(at.target, 'temporary');
    onTestFinished(() => next.close());
    await next.data?.snapshot();
    expect(await next.sql.query('SELECT balance FROM wallet')).toEqual([{ balance: '0' }]);
  });

  it('follows a lease table', async () => {
    await execute(`CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp(3),
      locked_at timestamp(3), locked_by varchar(255))`);
    await at.server.store.tables?.discover();
    const client = await logIn();
    await client.query("INSERT INTO shedlock VALUES ('job', NOW() + INTERVAL 1 HOUR, NOW(), 'A')");
    expect([...((await at.server.store.tables?.readAll()) ?? []).keys()]).toEqual(['job']);
  });

  it('accepts a change of the user', async () => {
    await execute(wallet);
    const client = await logIn();
    await client.changeUser({ user: 'clerk', password: 'other', database: 'shop_development' });
    await client.query(deposit);
    expect(await balances()).toEqual([{ balance: '10' }]);
  });

  it('applies the password and the privileges of an account that a step has created', async () => {
    await execute(`${wallet} CREATE USER clerk IDENTIFIED BY 'a password of more than 20 bytes';
      GRANT SELECT ON *.* TO clerk`);
    await expect(logIn({ user: 'clerk' })).rejects.toMatchObject({ errno: 1045 });
    const client = await logIn({ user: 'clerk', password: 'a password of more than 20 bytes' });
    await expect(client.query(deposit)).rejects.toMatchObject({ errno: 1142 });
  });

  it("changes no login on the user's server", async () => {
    expect((await openMysqlService(at.target, 'user')).adaptLogin).toBeUndefined();
  });
}
