import { Cluster } from 'ioredis';
import mysql from 'mysql2/promise';
import { expect, it, onTestFinished } from 'vitest';
import { appSystems, parseTarget } from '../../../src/systems/registry.ts';
import { parseTestSpec, startTestLab } from '../../helpers/lab.ts';
import { describeSqlData } from './server-data.contract.ts';

describeSqlData({
  system: 'mysql',
  schema: `CREATE TABLE account (id int PRIMARY KEY, balance int, \`Odd name\` text, raw blob, twice int AS (balance * 2));
    CREATE TABLE entry (id int AUTO_INCREMENT PRIMARY KEY, account int, FOREIGN KEY (account) REFERENCES account (id));
    CREATE VIEW rich AS SELECT id FROM account;
    INSERT INTO account (id, balance, \`Odd name\`, raw) VALUES (1, 100, 'é', x'00ff');
    INSERT INTO entry (account) VALUES (1), (1);
    DELETE FROM entry WHERE id = 2;`,
  counted: { wide: 'int AUTO_INCREMENT PRIMARY KEY', narrow: 'tinyint AUTO_INCREMENT PRIMARY KEY' },
  draw: 'NEXTVAL(free)',
  everything: [
    `CREATE ROLE shop; CREATE USER clerk, root@'%'; GRANT shop TO clerk; CREATE DATABASE reporting;
    CREATE SERVER other FOREIGN DATA WRAPPER mysql OPTIONS (HOST '127.0.0.1');
    CREATE TABLE box (id int PRIMARY KEY, hidden int INVISIBLE); INSERT INTO box (id, hidden) VALUES (1, 1);
    CREATE TABLE token (raw binary(2)); INSERT INTO token VALUES (x'fffe');
    CREATE TABLE wallet (id int AUTO_INCREMENT PRIMARY KEY, n int) WITH SYSTEM VERSIONING;
    CREATE TABLE price (n int, since timestamp(6) AS ROW START, until timestamp(6) AS ROW END,
      PERIOD FOR SYSTEM_TIME (since, until)) WITH SYSTEM VERSIONING;
    INSERT INTO wallet (n) VALUES (1); UPDATE wallet SET n = 2; INSERT INTO price (n) VALUES (1);
    CREATE TABLE part (n int) PARTITION BY HASH (n) PARTITIONS 2; CREATE VIEW boxes AS SELECT id FROM box;
    CREATE TRIGGER doubled BEFORE UPDATE ON box FOR EACH ROW SET NEW.hidden = NEW.hidden * 2;
    CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM part`,
  ],
  writes: `UPDATE box SET hidden = 5; UPDATE token SET raw = x'fffd'; INSERT INTO wallet (n) VALUES (3);
    UPDATE price SET n = 2; INSERT INTO part VALUES (1)`,
  probe: 'SELECT n, row_start, row_end FROM wallet FOR SYSTEM_TIME ALL ORDER BY n',
  written: ['box', 'part', 'price', 'reporting.report', 'token', 'wallet'],
  unsaved: [
    'GRANT INSERT ON box TO clerk',
    'CREATE USER late',
    'DROP EVENT nightly',
    'ALTER VIEW boxes AS SELECT 1',
  ],
  reporting: {
    schema: 'CREATE TABLE report (box int, FOREIGN KEY (box) REFERENCES app.box (id))',
    write: 'INSERT INTO report VALUES (1)',
  },
  async connect(url) {
    const connection = await mysql.createConnection(url);
    return { run: (text) => connection.execute(text), close: () => connection.end() };
  },
});

it('restores the keys of every node of a Redis Cluster', async () => {
  const lab = await startTestLab(parseTestSpec('redis-cluster', undefined, []));
  onTestFinished(() => lab.stop());
  const target = parseTarget(lab.target);
  const server = await (await appSystems()).get('redis')?.openLock(target);
  onTestFinished(() => server?.close());
  const cluster = new Cluster([...target.endpoints]);
  onTestFinished(() => {
    cluster.disconnect();
  });
  const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
  for (const key of keys) await cluster.set(key, key);
  const restore = await server?.data?.snapshot();
  for (const key of [...keys, 'new']) await cluster.set(key, 'changed');
  expect(await restore?.()).toBe(true);
  const tables = (await server?.data?.read?.(100, () => false)) ?? [];
  expect(tables.map(({ rows }) => rows[0]?.value).sort()).toEqual(keys);
});
