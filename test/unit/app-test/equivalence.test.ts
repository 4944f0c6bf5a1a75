/** Which requests commute, and which schedules are therefore equivalent. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { SchemaLinks } from '../../../src/chaos/services/schema-links.ts';
import {
  conflicts,
  footprintsOf,
  isPlainRead,
  type Footprint,
} from '../../../src/app-test/traffic/footprints.ts';
import {
  type SavedInterleaving,
  Interleaving,
} from '../../../src/app-test/traffic/interleaving.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { RedisCodec } from '../../../src/systems/redis/app/wire.ts';
import { updatedKeyOf } from '../../../src/systems/sql/app/row-scopes.ts';
import { tableLinksOf } from '../../../src/systems/sql/app/table-links.ts';
import { parseStatements } from '../../../src/systems/sql/postgres/app/parse.ts';
import { describeStatements } from '../../../src/systems/sql/statements/request.ts';
import {
  mayUnhideWrites,
  parseStatements as parseMysql,
} from '../../../src/systems/sql/mysql/app/parse.ts';

const schema: SchemaLinks = {
  tables: tableLinksOf([
    ...['stock', 'site', 'cart', 'line', 'note'].map((name) => ({ name, fact: 'plain' })),
    { name: 'cart', referred: 'id', fact: 'key' },
    { name: 'cart', referred: 'code', fact: 'unique' },
    { name: 'vacancy', fact: 'reads-more' },
    { name: 'audited', fact: 'writes-more' },
    { name: 'line', parent: 'cart', referred: 'id', fact: 'cascades' },
    { name: 'note', parent: 'line', referred: '*', fact: 'refers' },
  ]),
  isStateful: (name) => ['nextval', 'balance_of'].includes(name),
  isolatesWrites: true,
};

/** The footprint of the statement that is marked with `>`, or of the only one. */
function sql(script: string, links = schema, meetsUncommitted = false): Footprint {
  const statements = script.split('; ');
  const trace = new Trace();
  let uncommitted = false;
  for (const text of statements.map((one) => one.replace(/^> /, ''))) {
    const request = describeStatements(
      [text],
      parseStatements(text, () => false),
    );
    uncommitted = text === 'BEGIN' || (uncommitted && text !== 'COMMIT');
    const exchange = trace.add(
      'A',
      'db',
      {
        ...request,
        backendId: 1,
        meetsUncommitted,
        updatedKey: (column) =>
          updatedKeyOf(
            parseStatements(text, () => false),
            'postgres',
            [],
            column,
          ),
      },
      false,
    );
    const isEmpty = text.includes('WHERE false');
    const status = isEmpty || text.includes('1 / 0') ? 'rejected' : 'accepted';
    exchange.reply = { text: 'ok', status, isEmpty, uncommitted };
  }
  const marked = Math.max(
    0,
    statements.findIndex((one) => one.startsWith('>')),
  );
  return footprintsOf(trace.exchanges, new Map([['db', links]]))[marked] ?? new Map();
}

const update = 'UPDATE stock SET n = 1';
const read = 'SELECT n FROM stock';
const uncommittedUpdate = `BEGIN; SELECT a FROM site; > ${update}; COMMIT`;

describe('SQL statements', () => {
  it.each([
    [read, update, true],
    [read, read, false],
    ['SELECT a FROM site', update, false],
    [read, uncommittedUpdate, false],
    [read, `BEGIN; ${update}; > COMMIT`, true],
    [`${read} FOR UPDATE`, uncommittedUpdate, true],
    [update, `BEGIN; ${read} FOR UPDATE; > COMMIT`, true],
    [update, `BEGIN; SELECT a FROM site; SAVEPOINT s; ${update}; > ROLLBACK TO s; COMMIT`, true],
    [update, `BEGIN; ${update}; > SAVEPOINT s; COMMIT`, false],
    [update, `BEGIN; SELECT a FROM site; ${update}; > SELECT 1 / 0 FROM site; COMMIT`, true],
    [
      update,
      `BEGIN; SELECT a FROM site; ${update}; > SELECT a FROM site WHERE false; COMMIT`,
      false,
    ],
    // The first statement may take the snapshot from which a later one reads.
    [update, `BEGIN; > SELECT a FROM site; ${read}; COMMIT`, true],
    [update, `BEGIN; > SELECT 1; ${read}; COMMIT`, true],
    [update, `BEGIN; SELECT a FROM site; > SELECT a FROM cart; ${read}; COMMIT`, false],
    [update, 'SELECT free FROM vacancy', true],
    [read, 'SELECT free FROM vacancy', false],
    [read, 'INSERT INTO audited VALUES (1)', true],
    [read, 'BEGIN; INSERT INTO audited VALUES (1); > COMMIT', true],
    [read, 'SELECT a FROM audited', false],
    [update, 'SELECT balance_of(a) FROM site', true],
    [update, 'SELECT a FROM unknown_table', true],
    ['SELECT nextval(a)', 'INSERT INTO site VALUES (1)', true],
    ['DELETE FROM cart', 'SELECT a FROM line', true],
    ['DELETE FROM cart', 'INSERT INTO note VALUES (1)', true],
    ['DELETE FROM cart', 'SELECT a FROM note', false],
    ['UPDATE cart SET id = 2', 'SELECT a FROM line', true],
    ['UPDATE cart SET (total, id) = (1, 2)', 'SELECT a FROM line', true],
    ['UPDATE cart SET total = 2', 'SELECT a FROM line', false],
    ['UPDATE cart SET total = 2', 'INSERT INTO line VALUES (1)', true],
    ['UPDATE line SET a = 2', 'DELETE FROM note', true],
    ['INSERT INTO cart VALUES (1)', 'SELECT a FROM line', false],
    ['INSERT INTO cart VALUES (1) ON CONFLICT DO NOTHING', 'SELECT a FROM line', false],
    [
      'INSERT INTO cart VALUES (1) ON CONFLICT (a) DO UPDATE SET id = 2',
      'SELECT a FROM line',
      true,
    ],
    ['WITH gone AS (DELETE FROM cart) INSERT INTO cart VALUES (1)', 'SELECT a FROM line', true],
    ['INSERT INTO cart VALUES (1)', 'INSERT INTO line VALUES (1)', true],
    ['SELECT a FROM line FOR UPDATE', 'INSERT INTO note VALUES (1)', true],
  ])('%s | %s conflict: %s', (one, other, expected) => {
    expect(conflicts(sql(one), sql(other))).toBe(expected);
    expect(conflicts(sql(other), sql(one))).toBe(expected);
  });

  it.each([
    ['UPDATE cart SET total = 3 WHERE id = 2', false],
    ['BEGIN; UPDATE cart SET total = 3 WHERE id = 2; > COMMIT', false],
    ['UPDATE cart SET total = 3 WHERE id = 1', true],
    ['UPDATE cart SET total = 3 WHERE code = 2', true],
    ['UPDATE cart SET code = 3 WHERE id = 2', true],
    ['UPDATE cart SET id = 1 WHERE id = 2', true],
    ['SELECT total FROM cart WHERE id = 2', true],
    ['INSERT INTO cart VALUES (2)', true],
    ['INSERT INTO line VALUES (2)', true],
  ])('%s conflicts with an update of cart 1: %s', (other, expected) => {
    expect(conflicts(sql('UPDATE cart SET total = 2 WHERE id = 1'), sql(other))).toBe(expected);
  });

  it.each([
    ['UPDATE cart SET total = 2 WHERE id = 1', false],
    ['UPDATE cart SET code = 2 WHERE id = 1', true],
    ['SELECT total FROM cart WHERE id = 1 FOR UPDATE', true],
    ['DELETE FROM cart WHERE id = 1', true],
    ['INSERT INTO cart VALUES (1)', true],
  ])('%s conflicts with a foreign key that locks only keys: %s', (other, expected) => {
    const links = { ...schema, locksOnlyKeys: true };
    expect(conflicts(sql('INSERT INTO line VALUES (1)', links), sql(other, links))).toBe(expected);
  });

  it.each([
    [read, true],
    [`BEGIN; SELECT a FROM site; > ${read}; COMMIT`, true],
    [`BEGIN; > SELECT a FROM site; ${read}; COMMIT`, false],
    [`${read} FOR UPDATE`, false],
    ['SELECT balance_of(a) FROM site', false],
  ])('%s is a plain read: %s', (script, expected) => {
    expect(isPlainRead(sql(script))).toBe(expected);
  });

  it('conflict with an uncommitted write where a read may see it', () => {
    const links = { ...schema, isolatesWrites: false };
    expect(conflicts(sql(read, links), sql(uncommittedUpdate, links))).toBe(true);
    expect(conflicts(sql(read, schema, true), sql(uncommittedUpdate))).toBe(true);
  });

  it('may take a snapshot at any read, if the isolation level may have changed', () => {
    const script = `BEGIN; INSERT INTO site VALUES (1); > SELECT a FROM cart; ${read}; COMMIT`;
    expect(conflicts(sql(script, schema, true), sql(update))).toBe(true);
  });

  it.each([
    ['SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED', false],
    ["SET tx_isolation = 'REPEATABLE-READ', autocommit = 0", false],
    ['SELECT @@transaction_isolation', false],
    ["INSERT INTO note VALUES ('isolation')", false],
    ['SET TRANSACTION ISOLATION LEVEL SERIALIZABLE', true],
    ['set session transaction isolation level read uncommitted', true],
    ['/*!40101 SET tx_isolation = 3 */', true],
    ['SET @@transaction_isolation = ?', true],
    ["SET STATEMENT tx_isolation = 'READ-UNCOMMITTED' FOR SELECT 1", true],
    ['CALL prepare_session()', true],
  ])('after %s, a MySQL read may meet an uncommitted write: %s', (text, expected) => {
    const statements = parseMysql(text, 'mysql', () => false);
    expect(mayUnhideWrites(statements)).toBe(expected);
  });

  it.each([
    ['INSERT IGNORE INTO cart VALUES (1)', { name: 'cart', onlyAdds: true }],
    ['REPLACE INTO cart VALUES (1)', { name: 'cart' }],
    ['INSERT INTO cart VALUES (1) ON DUPLICATE KEY UPDATE id = 2', { name: 'cart' }],
    ['UPDATE cart c SET total = 1, c.`ID` := 2', { name: 'cart', columns: ['total', 'id'] }],
  ])('%s writes %j on MySQL', (text, written) => {
    expect(
      describeStatements(
        [text],
        parseMysql(text, 'mysql', () => false),
      ).access?.writes,
    ).toEqual([written]);
  });
});

it.each([
  ['SELECT FOUND_ROWS()', 'read', true],
  ['select last_insert_id() as `id`', 'read', true],
  ['SELECT LAST_INSERT_ID() FROM stock', 'read', false],
  ['UPDATE stock SET n = LAST_INSERT_ID(n + 1)', 'write', false],
])('on MySQL, %s is a %s, and private: %s', (text, effect, isPrivate) => {
  const statements = parseMysql(text, 'mysql', () => false);
  expect(describeStatements([text], statements)).toMatchObject({ effect, sql: { isPrivate } });
});

it.each([
  ['WHERE id = 7', '7'],
  [`WHERE ("cart"."id" = '7' AND version = 3 AND gone IS NULL) RETURNING n`, '7'],
  ['WHERE ( id IN ($1) ) AND n >= 2;', '42'],
  ["WHERE id = 'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'::uuid", 'a0eebc999c0b4ef8bb6d6bb9bd380a11'],
  ["WHERE id = 'anna'", 'anna'],
  ...[
    '',
    'WHERE id = 7 OR n = 1',
    'WHERE id = 7 AND n = 1 OR n = 2',
    'WHERE NOT (n = 1 AND id = 7)',
    'WHERE n BETWEEN 1 AND id = 7',
    'WHERE (n = 1 AND id = 7) IS FALSE',
    'WHERE (id = 7 AND flag) = false',
    'WHERE (id = 7 AND flag) IS NULL',
    'WHERE n + id = 7',
    'WHERE id = 7 + 1',
    'WHERE id = -7',
    'WHERE id >= 7',
    'WHERE abs(id) = 7',
    'WHERE id IN (7, 8)',
    "WHERE id = '07'",
    "WHERE id = '0x7'",
    'WHERE id = 7.0',
    'FROM line WHERE line.id = 7',
    ', m = (SELECT max(n) FROM cart) WHERE id = 7',
    '; UPDATE cart SET n = 2 WHERE id = 7',
  ].map((rest) => [rest, undefined]),
])('UPDATE cart SET n = 1 %s has the key %s', (rest, key) => {
  expect(
    updatedKeyOf(
      parseStatements(`UPDATE cart SET n = 1 ${rest}`, () => false),
      'postgres',
      ['42'],
      'id',
    ),
  ).toBe(key);
});

it.each([
  ['UPDATE `cart` SET n = ? WHERE `cart`.`id` = ?', '42'],
  ['UPDATE cart, line SET n = 1 WHERE line.id = 7', undefined],
  ['UPDATE cart SET n = 1 WHERE id = 7 || n = 2', undefined],
  ...[
    'n BETWEEN 1 AND id = 7',
    'NOT id = 7',
    'id = 7 + 1',
    '(id = 7 AND n) = 0',
    'id = 7 AND n XOR m',
    'id IN (7, 8)',
    'n /*!99999 AND id = 7 */',
  ].map((condition): [string, undefined] => [
    `UPDATE cart SET n = 1 WHERE ${condition}`,
    undefined,
  ]),
  ["UPDATE cart SET n = 1 WHERE id = '7th'", undefined],
  ["UPDATE cart SET n = 1 WHERE id = '7aeebc999c0b4ef8bb6d6bb9bd380a11'", undefined],
])('on MySQL, %s has the key %s', (text, key) => {
  expect(
    updatedKeyOf(
      parseMysql(text, 'mysql', () => false),
      'mysql',
      ['1', '42'],
      'id',
    ),
  ).toBe(key);
});

/** The footprint of the last command. */
function redis(script: string): Footprint {
  const codec = new RedisCodec();
  const trace = new Trace();
  for (const words of script.split('; ').map((command) => command.split(' '))) {
    const text = `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
    for (const { request } of codec.fromClient(Buffer.from(text)))
      if (request && request.effect !== 'control') trace.add('A', 'data', request, false);
  }
  return footprintsOf(trace.exchanges, new Map()).at(-1) ?? new Map();
}

it.each([
  ['GET stock', true],
  ['WATCH stock', true],
  ['GET site', false],
  ['MULTI; INCR site; EXEC', false],
  ['WATCH stock; MULTI; INCR site; EXEC', true],
  ['EVAL script 1 site', true],
  ['SORT site BY stock', true],
  ['KEYS *', true],
  ['SOME.MODULE site', true],
])('%s conflicts with SET stock: %s', (script, expected) => {
  expect(conflicts(redis(script), redis('SET stock 1'))).toBe(expected);
});

const footprint = fc
  .dictionary(fc.constantFrom('x', 'y', 'z'), fc.constantFrom('read', 'lock', 'publish'), {
    maxKeys: 1,
  })
  .map((uses): Footprint => new Map(Object.entries(uses)));
const steps = (footprints: readonly Footprint[]) =>
  footprints.map((one, at) => ({
    id: String(at),
    footprint: one,
    arrivedMs: 2 * at + 1,
    repliedMs: 2 * at + 2,
  }));

it('covers exactly the schedules in which the same conflicting requests are overtaken', () => {
  const run = fc.array(footprint, { minLength: 1, maxLength: 6 });
  fc.assert(
    fc.property(run, run, fc.nat(), fc.nat(), (a, b, first, second) => {
      const overtaken = (heldA: number, heldB: number): string =>
        a
          .flatMap((one, k) =>
            b.flatMap((other, l) =>
              k >= heldA && l < heldB && conflicts(one, other) ? `${k}-${l}` : [],
            ),
          )
          .join();
      const [ownA, ownB] = [first % a.length, second % (b.length + 1)];
      const observed = new Interleaving(steps(a), steps(b), { a: ownA, b: ownB });
      const saved = JSON.parse(JSON.stringify(observed.toSaved(String))) as SavedInterleaving;
      const both = [observed, new Interleaving(saved)];
      for (const i of a.keys())
        for (const j of b.keys())
          expect(both.map((one) => one.coverageAt(String(i))(String(j)))).toEqual(
            both.map(() => overtaken(i, j) === overtaken(ownA, ownB)),
          );
    }),
  );
});

it('does not cover a point that runs in parallel with a conflicting request', () => {
  const [other, reads, writes] = [sql('SELECT a FROM site'), sql(read), sql(update)];
  const inTurn = steps([other, reads, writes]);
  const parallel = inTurn.map((step, at) => (at === 1 ? { ...step, arrivedMs: 1 } : step));
  const covers = (a: typeof inTurn) =>
    new Interleaving(a, steps([writes]), { a: 1, b: 1 }).coverageAt('0')();
  expect([covers(inTurn), covers(parallel)]).toEqual([true, false]);
});
