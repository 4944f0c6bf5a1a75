import { expect, test } from 'vitest';
import { losesNothing } from '../../../src/systems/sql/backend/data-loss.ts';
import { withExecutableComments } from '../../../src/systems/sql/statements/statement.ts';

const isSafe = (sql: string) => losesNothing(sql, withExecutableComments(sql, 'mysql'));

test.each([
  "BEGIN; SELECT * FROM orders WHERE note = 'DROP TABLE x' FOR UPDATE",
  "SELECT pg_advisory_xact_lock(hashtext('a'))",
  "DO GET_LOCK('a', 10)",
  'INSERT INTO orders VALUES (1)',
  "UPDATE orders SET note = 'a' WHERE id = 7",
  'update orders set a=1,b=2 where id=7 and version=3',
  'CREATE INDEX CONCURRENTLY ON orders (id)',
  'ALTER TABLE orders ADD COLUMN a decimal(9, 2), ADD INDEX (a, id), ALTER a DROP NOT NULL',
  'LOCK TABLES orders WRITE',
])('%s loses nothing', (sql) => {
  expect(isSafe(sql)).toBe(true);
});

test.each([
  '',
  'ALTER TABLE orders DROP COLUMN note',
  'ALTER TABLE orders DROP note',
  "ALTER TABLE orders ADD a text DEFAULT 'x', DROP note",
  'ALTER TABLE orders ADD a int /*!50000 , DROP note */',
  `ALTER TABLE orders ADD a text COMMENT '${'x'.repeat(1000)}`,
  'ALTER TABLE orders MODIFY note char(1)',
  'ALTER TABLE orders ALTER note TYPE int USING 0',
  'ALTER TABLE orders TRUNCATE PARTITION p1',
  'ALTER IGNORE TABLE orders ADD UNIQUE (note)',
  'CREATE OR REPLACE TABLE orders (id int)',
  'DELETE FROM orders WHERE id = 7',
  'UPDATE orders SET note = NULL',
  'UPDATE orders SET note = NULL WHERE id >= 7',
  'UPDATE orders SET note = NULL WHERE 1 = 1',
  'UPDATE orders SET note = (SELECT a FROM b WHERE id = 1)',
  'WITH gone AS (DELETE FROM orders RETURNING id) SELECT count(*) FROM gone',
  'SELECT purge_orders()',
  'CALL purge_orders()',
  'SET STATEMENT lock_wait_timeout = 9 FOR DROP TABLE orders',
  'SELECT 1; TRUNCATE orders',
])('%s may lose data', (sql) => {
  expect(isSafe(sql)).toBe(false);
});
