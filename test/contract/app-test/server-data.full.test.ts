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
