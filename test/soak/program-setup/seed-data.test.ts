/** Seed data that fencepost does not load, and seed data that differs in each run. */
import { describe, expect, it } from 'vitest';
import { mariaDb, postgres } from '../../contract/app-test/databases.ts';
import { describeSqlChanges } from '../../contract/app-test/server-data.contract.ts';
import { expectExit } from '../../helpers/app-harness.ts';
import { wallet } from '../../e2e/app/wallet.ts';
import { useCondaForgeServer } from '../../helpers/conda-forge.ts';

const rowCount = 120_000;
const args = ['--fault', 'pause', '--max-pairs', '0'];

function seeded(variant: string, type: string, query: string) {
  const dependencies = { db: { type }, mail: { type: 'http' } };
  return wallet(variant, { dependencies, prepare: [{ sql: { on: 'db', query } }] }).spec;
}

describe.each([postgres, mariaDb])('$system', (database) => {
  describeSqlChanges(database, rowCount);

  it('judges a service whose tables have more than 100,000 rows', async () => {
    const seed = `CREATE TABLE wallet (id int PRIMARY KEY, balance int); INSERT INTO wallet VALUES (1, 100);
      CREATE TABLE entry (id serial PRIMARY KEY, wallet int, memo text);
      INSERT INTO entry (wallet, memo) SELECT n, 'seed' FROM ${database.series(rowCount)}`;
    await expectExit(0, seeded('', database.system, seed), ...args);
    const { findings } = await expectExit(1, seeded('unchecked', database.system, seed), ...args);
    expect(findings.map(({ invariant }) => invariant)).toContain('same-as-serial');
  });
});

describe('MySQL 8', () => {
  useCondaForgeServer('mysql', 'mysql-server=8.4.2', 'mysqld');
  describeSqlChanges(mariaDb, 1000);
});

it('renames the random values of a prepare that runs before every trial', async () => {
  // No snapshot can be restored under a trigger that is enabled for replicas.
  const seed = `CREATE TABLE wallet (id int PRIMARY KEY, balance int, token uuid DEFAULT gen_random_uuid());
    INSERT INTO wallet VALUES (1, 100); CREATE TABLE entry (id serial PRIMARY KEY, wallet int, memo text);
    CREATE TRIGGER quiet BEFORE UPDATE ON entry FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
    ALTER TABLE entry ENABLE ALWAYS TRIGGER quiet`;
  await expectExit(0, seeded('', 'postgres', seed), ...args);
  await expectExit(1, seeded('unchecked', 'postgres', seed), ...args);
});
