/** A file of 0.3.0 with SQL conventions still finds its locks. */
import pg from 'pg';
import { afterAll, expect, test } from 'vitest';
import { Workspace } from './workspace.ts';

const workspace = new Workspace();
afterAll(() => workspace.close());

interface Listing {
  readonly locks: readonly { name: string; recognition: { convention: string } }[];
}

test('custom tables have the same locks', async () => {
  const { target } = await workspace.labUp('postgres');
  const client = new pg.Client(target);
  await client.connect();
  await client.query(workspace.read('sql-tables.sql')).finally(() => client.end());
  const { locks } = await workspace.json<Listing>(
    `ls --target ${target} --conventions sql-conventions.yaml`,
  );
  expect(Object.fromEntries(locks.map((one) => [one.recognition.convention, one.name]))).toEqual({
    exports: '1',
    leases: 'acme/nightly',
    liquibase: 'upgrade_lock',
    maintenance: 'lock_import',
    tasks: '3',
  });
});
