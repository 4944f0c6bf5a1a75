import { expect, it } from 'vitest';
import { packetOf } from '../../../src/systems/sql/mysql/app/packets.ts';
import { PreparedStatement } from '../../../src/systems/sql/mysql/app/prepared-statement.ts';
import { parseStatements as parseMysql } from '../../../src/systems/sql/mysql/app/parse.ts';
import { parseStatements } from '../../../src/systems/sql/postgres/app/parse.ts';
import { describeStatements } from '../../../src/systems/sql/statements/request.ts';
import {
  normalizeStatement,
  withExecutableComments,
} from '../../../src/systems/sql/statements/statement.ts';

/** On MySQL if PostgreSQL does not accept it. */
function requestOf(sql: string) {
  const statements = parseStatements(sql, () => false);
  const isMysql = statements[0]?.kind === 'program' || /@|DUAL/.test(sql);
  return describeStatements(
    [normalizeStatement(sql)],
    isMysql ? parseMysql(sql, 'mysql', () => false) : statements,
  );
}

it.each([
  "SET NAMES utf8mb4; SET time_zone = '+00:00'",
  "SET @@SESSION.sql_mode = CONCAT(@@sql_mode, ',STRICT_ALL_TABLES')",
  'SHOW FULL COLUMNS FROM orders',
  'USE app',
  'SELECT 1',
  'select 1+1 as result',
  'SELECT 1 FROM DUAL',
  'select pg_catalog.version()',
  'SELECT @@session.auto_increment_increment AS a, @@global.time_zone',
  "SELECT set_config('TimeZone', 'UTC', false), current_schema()",
  "SELECT t.oid FROM pg_type t LEFT JOIN pg_range r ON oid = rngtypid WHERE t.typname IN ('a', 'b')",
  'SELECT format_type(a.atttypid, a.atttypmod) FROM pg_catalog.pg_attribute a, "pg_class" c',
  'WITH r AS (SELECT * FROM pg_range) SELECT * FROM r',
  'SELECT * FROM information_schema.tables WHERE table_schema = database()',
])('is setup: %s', (sql) => {
  expect(requestOf(sql).setup).toBe(true);
});

it.each([
  'BEGIN',
  'SELECT 1 FROM orders',
  'SELECT 1 FROM "order"',
  'SELECT now()',
  'SELECT @total',
  'SELECT pg_try_advisory_lock(1)',
  'SELECT pg_advisory_unlock(oid) FROM pg_class',
  'SELECT * FROM pg_catalog.pg_locks',
  "SET @got = GET_LOCK('a', 1)",
  'SET @n = (SELECT n FROM orders)',
  'SET GLOBAL read_only = 1',
  'SET STATEMENT max_statement_time = 1 FOR DELETE FROM orders',
  'SET a = 1; DELETE FROM orders',
  'SELECT * FROM pg_class c, orders',
  'SELECT * FROM pg_class c JOIN pg_type t ON (c.a = t.a), (orders)',
  'WITH orders AS (SELECT * FROM orders) SELECT * FROM orders, pg_class',
  'SELECT * FROM pg_jobs',
  'SELECT * FROM close_orders()',
  'SELECT app.version()',
])('is not setup: %s', (sql) => {
  expect(requestOf(sql).setup).toBe(false);
});

it.each([
  ['SELECT count(*) FROM t WHERE id IN (1)', 'read'],
  ['SELECT share, "update", t.into FROM t', 'read'],
  ['SELECT share, `update`, t.into FROM t WHERE @a', 'read'],
  ['SELECT n INTO @a FROM t', 'write'],
  ['SELECT * FROM t FOR UPDATE', 'write'],
  ['WITH gone AS (DELETE FROM t) SELECT 1', 'write'],
  ['SELECT 1; COMMIT', 'write'],
  ['SELECT app.count(5)', 'write'],
  ['SELECT app . count (5)', 'write'],
  ['SELECT 扣款(6)', 'write'],
  ['SELECT 扣款2(6)', 'write'],
  ['SELECT écount(6)', 'write'],
  ['SELECT bill_2024(6)', 'write'],
  ['SELECT bill$(6)', 'write'],
  ['SELECT pg_catalog.count(*), 2 * (a + 1), -(b) FROM t WHERE (a, b) = (1, 2) OR ((c))', 'read'],
])('%s is a %s', (sql, effect) => {
  expect(requestOf(sql).effect).toBe(effect);
});

it.each([
  ['INSERT INTO receipt SELECT id, now() FROM paid', false],
  ['INSERT INTO receipt SELECT id FROM paid WHERE id > 1', true],
  ['INSERT INTO receipt SELECT id FROM paid ON CONFLICT DO NOTHING', true],
  ['INSERT INTO receipt SELECT id FROM paid, customer', true],
  ['INSERT INTO receipt SELECT id FROM public.paid', true],
  ['INSERT INTO receipt SELECT unnest(items) FROM paid', true],
  ['INSERT INTO receipt SELECT id FROM paid OFFSET 1', true],
  ['INSERT INTO receipt SELECT id FROM customer', true],
  ['INSERT INTO receipt VALUES (1)', true],
  [', gone AS (DELETE FROM cart) INSERT INTO receipt SELECT id FROM paid', true],
])('knows whether the count of %s hides a write in its WITH clause', (rest, isHidden) => {
  const sql = `WITH paid AS (UPDATE invoice SET is_paid = true RETURNING *) ${rest}`;
  expect(requestOf(sql).unreported).toBe(isHidden);
});

it('classifies a MySQL statement with its executable comments, and names it without them', () => {
  const sql = "SELECT */* c */ /*M!100100 , bump('*/secret') */ FROM t";
  expect(normalizeStatement(sql, 'mysql')).toBe('SELECT * FROM t');
  expect(normalizeStatement('SELECT /*! SQL_NO_CACHE */* FROM t', 'mysql')).toBe('SELECT * FROM t');
  expect(withExecutableComments(sql, 'mysql')).toBe('SELECT * , bump(?) FROM t');
});

it.each([
  [false, '\0', '\x08\0'],
  [true, '\x01\0', '\x08\0\0'],
])(
  'sends the types of a failed MySQL execution with the next (attributes: %s)',
  (attributes, nulls, types) => {
    const execution = (rest: string) =>
      packetOf(0, Buffer.from(`\x17\x01\0\0\0\0\x01\0\0\0${nulls}${rest}`, 'latin1'));
    const statement = new PreparedStatement(Buffer.from('DO ?'), attributes);
    statement.parameters = 1;
    statement.keepTypes(execution(`\x01${types}11111111`));
    expect(statement.withTypes(execution('\x0022222222'))).toEqual(
      execution(`\x01${types}22222222`),
    );
  },
);
