import { describe, expect, it } from 'vitest';
import { parseStatements as parseMysql } from '../../../src/systems/sql/mysql/app/parse.ts';
import { parseStatements as parsePostgres } from '../../../src/systems/sql/postgres/app/parse.ts';
import { describeStatements } from '../../../src/systems/sql/statements/request.ts';
import { effectOf } from '../../../src/systems/sql/statements/statement-facts.ts';
import { normalizeStatement } from '../../../src/systems/sql/statements/statement.ts';
import { TransactionLog } from '../../../src/systems/sql/statements/transaction-log.ts';

const mayWrite = (name: string) => name === 'debit';
const postgres = (sql: string) => parsePostgres(sql, mayWrite);
const mysql = (sql: string) => parseMysql(sql, 'mysql', mayWrite);

function accessOf(parse: typeof postgres, sql: string) {
  const { reads = [], writes = [] } = describeStatements([sql], parse(sql)).access ?? {};
  const written = writes.map(({ name, columns }) => [name, ...(columns ?? [])].join(' '));
  return `${reads
    .filter((name) => !writes.some((one) => one.name === name))
    .sort()
    .join()} > ${written.join()}`;
}

describe.each([
  ['PostgreSQL', postgres],
  ['MySQL', mysql],
])('%s', (_, parse) => {
  it.each([
    [
      'SELECT a.n FROM shop.Orders a JOIN line l ON l.o = a.id, stock WHERE x IN (SELECT 1 FROM sale)',
      'line,orders,sale,stock > ',
    ],
    ["SELECT 'UPDATE a SET n = 1; COMMIT' FROM b -- DELETE FROM c", 'b > '],
    [
      'UPDATE account SET n = greatest(n, 1), seen = now() WHERE id = 1 AND m = 2',
      ' > account n seen',
    ],
    ['INSERT INTO log (a, b) SELECT a, b FROM event', 'event > log'],
    ['DELETE FROM shop.code WHERE id IN (SELECT id FROM used)', 'used > code'],
    ['TRUNCATE TABLE scratch', ' > scratch'],
  ])('finds what %s reads and writes', (sql, access) => {
    expect(accessOf(parse, sql)).toBe(access);
  });

  it.each([
    ['UPDATE t SET n = 1', 1, 'wrote'],
    ['UPDATE t SET n = 1', 0, 'wrote-nothing'],
    ['SELECT lower(a) FROM t FOR UPDATE', 0, 'wrote-nothing'],
    ['TRUNCATE t', 0, 'wrote'],
    ['SELECT debit(1)', 0, 'unknown'],
    ['CALL pay(1)', 0, 'unknown'],
    ['no SQL at all', 0, 'unknown'],
  ])('knows the effect of %s with %i rows', (sql, rows, effect) => {
    expect(parse(sql).map((one) => effectOf(one, rows))).toEqual([effect]);
  });

  it.each([
    ['BEGIN|a|b|COMMIT', 'a,b'],
    ['BEGIN|a|ROLLBACK|BEGIN|b|COMMIT', 'b'],
    ['BEGIN|a|SAVEPOINT s1234|b|SAVEPOINT s5678|c|ROLLBACK TO SAVEPOINT s1234|d|COMMIT', 'a,d'],
    ['BEGIN|SAVEPOINT s|a|SAVEPOINT s|b|RELEASE SAVEPOINT s|ROLLBACK TO s|c|COMMIT', 'c'],
  ])('follows %s', (script, durable) => {
    const log = new TransactionLog();
    const committed = script.split('|').flatMap((text) => {
      const request = { text, effect: 'write' } as const;
      const isWrite = text.length === 1;
      for (const one of parse(isWrite ? `DELETE FROM ${text}` : text))
        log.executed(request, one, Number(isWrite));
      return log.take(request).committed ?? [];
    });
    expect(committed.map(({ text }) => text).join()).toBe(durable);
  });
});

it('does not take the rows that a query returns for those that its WITH clause wrote', () => {
  const sql = 'WITH gone AS (DELETE FROM job RETURNING id) SELECT 1 FROM gone WHERE false';
  expect(postgres(sql).map((one) => effectOf(one, 0))).toEqual(['unknown']);
  expect(accessOf(postgres, sql)).toBe('gone > job');
});

it.each([
  ['INSERT INTO t VALUES (1, 90) ON DUPLICATE KEY UPDATE n = 90', 'wrote'],
  ['INSERT INTO `t` VALUES (1, 90) ON DUPLICATE KEY UPDATE `id` = `t`.`id`', 'wrote-nothing'],
  ['INSERT IGNORE t VALUES (1, 90)', 'wrote-nothing'],
])('knows what 0 rows mean for %s', (sql, effect) => {
  expect(mysql(sql).map((one) => effectOf(one, 0))).toEqual([effect]);
  expect(accessOf(mysql, sql)).toBe(' > t');
});

it.each([
  ['SELECT COUNT(DISTINCT(id)) FROM t', 'read'],
  ['(SELECT a FROM t) UNION (SELECT a FROM u)', 'read'],
  ['SELECT LOWER(a), ROW_NUMBER() OVER (ORDER BY (a)), EXTRACT(YEAR FROM b) FROM t', 'read'],
  ['SELECT CASE WHEN (a) THEN (b) ELSE (c) END, JSON_ARRAYAGG(a) FROM t', 'read'],
  ['SELECT LOWER(a) FROM t FOR UPDATE', 'write'],
  ["SELECT GET_LOCK(LOWER('a'), 1)", 'write'],
  ['SELECT NEXTVAL(s)', 'write'],
  ['SELECT LOWER(debit(1))', 'write'],
  ['SELECT created_later(1)', 'write'],
  ['SELECT app.lower(a)', 'write'],
  ['SELECT 扣款2(6)', 'write'],
])('MySQL: %s is a %s', (sql, effect) => {
  expect(describeStatements([normalizeStatement(sql, 'mysql')], mysql(sql)).effect).toBe(effect);
});

it.each([
  ['SELECT 1 FROM a JOIN b ON b.id = a.value JOIN c ON value = a.limit, d', 'a,b,c,d > '],
  ['SELECT 1 FROM (a, (b JOIN c USING (id))) STRAIGHT_JOIN d', 'a,b,c,d > '],
  ['SELECT 1 FROM a USE INDEX FOR ORDER BY (i), b FORCE KEY FOR JOIN (i), c', 'a,b,c > '],
  ['SELECT EXTRACT(YEAR FROM day) FROM a FOR SYSTEM_TIME ALL, quick offset, b', 'a,b,quick > '],
  ['SELECT 1 FROM ((SELECT 1 FROM a) UNION SELECT 1 FROM b) x WHERE 1 IN (TABLE c)', 'a,b,c > '],
  ['DELETE FROM a USING a JOIN b USING (id)', ' > a,a,b'],
  [
    'INSERT a SELECT * FROM b JOIN c ON duplicate = 1, d ON DUPLICATE KEY UPDATE n = 1, m = 2',
    'b,c,d > a',
  ],
  ['SET @n = (SELECT n FROM a)', 'a > '],
])('MySQL: finds every table of %s', (sql, access) => {
  expect(accessOf(mysql, sql)).toBe(access);
  expect(mysql(sql)[0]?.isUnsure).toBe(false);
});

it.each([
  ['SELECT 1 FROM a, "b"', mysql],
  ['SELECT 1 FROM a JOIN 2fa', mysql],
  ['SELECT 1 FROM a, { OJ b LEFT JOIN c ON 1 }', mysql],
  ['SELECT 1 FROM a WHERE id IN (1, 2', mysql],
  ['UPDATE a SET "n" = 1', mysql],
  ['SELECT 1 FROM a; UNLOCK TABLES', mysql],
  ['LOCK TABLE a', postgres],
  ['TRUNCATE a', postgres],
])('%s may conflict with anything', (sql, parse) => {
  expect(describeStatements([sql], parse(sql)).access?.readsMore).toBe(true);
});
