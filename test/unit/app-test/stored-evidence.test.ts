/** What a real pause and `serial` conclude from the SQL of a program. */
import { describe, expect, it } from 'vitest';
import { counterKeysIn, provenTokens } from '../../../src/app-test/baseline/prove-tokens.ts';
import type { StateTable } from '../../../src/app-test/engine/data-state.ts';
import { keyColumn } from '../../../src/app-test/record/rows.ts';
import { Trace, type Exchange } from '../../../src/app-test/traffic/trace.ts';
import { heldTableLock } from '../../../src/app-test/traffic/transactions.ts';

function sent(request: object, facts: object = {}): Exchange {
  const exchange = new Trace().add('A', 'db', { text: '', effect: 'write', ...request }, true);
  return Object.assign(exchange, { sentMs: 0 }, facts);
}

describe('a run with advanced counters', () => {
  const update = (column: string, condition: string, value = '$1') =>
    sent({
      sql: {},
      statements: [`UPDATE account SET ${column} = ${value} WHERE ${condition}`],
      access: { reads: [], writes: [{ name: 'account', columns: [column] }] },
    });
  const stamp = update('epoch', 'epoch < $1');
  const fenced = [stamp, update('balance', 'epoch = $2')];
  const key = (name: string, value: number) => ({
    channel: 'lock',
    name,
    areKeys: true,
    rows: [{ [keyColumn]: name, value: `${value}` }],
  });
  const tables = (epoch: number, next: number, seats: number, note = ''): StateTable[] => [
    { channel: 'db', name: 'account', rows: [{ epoch: `${epoch}`, note }] },
    key('next', next),
    key('seats', seats),
  ];

  type Case = [name: string, work: Exchange[], advanced: StateTable[], expected: string[]];

  it.each<Case>([
    [
      'proves a token and its key, but no other',
      fenced,
      tables(201, 201, 301),
      ['account.epoch', 'next'],
    ],
    ['proves a token from a sequence', [stamp], tables(101, 201, 301), ['account.epoch']],
    ...['greatest(epoch, $1)', 'GREATEST($1, epoch)'].map((value): Case => [
      `proves a token that is stored with ${value}`,
      [update('epoch', 'id = 1', value), update('balance', 'epoch = $2')],
      tables(201, 201, 301),
      ['account.epoch', 'next'],
    ]),
    [
      'does not take a high score for one',
      [update('epoch', 'id = 1', 'greatest(epoch, $1)')],
      tables(201, 201, 301),
      [],
    ],
    ['does not take the mirror of a total for one', [stamp], tables(201, 201, 301), []],
    ['does not take an invoice number for one', fenced, tables(201, 201, 301, 'no. 201'), []],
    ['does not take a constant for one', fenced, tables(1, 201, 301), []],
    ['needs an ordered condition', [update('epoch', 'id = 1')], tables(101, 201, 301), []],
  ])('%s', (_, work, advanced, expected) => {
    const usual = { work, tables: tables(1, 1, 1) };
    const keys = counterKeysIn(usual).map((one, at) => ({ key: one, distance: 200 + 100 * at }));
    const counters = [{ distance: 100 }, ...keys];
    expect(provenTokens(usual, { work, tables: advanced }, counters)).toEqual(expected);
  });
});

describe('a lock on a table', () => {
  const statement = (text: string, sql: object, uncommitted: boolean) =>
    sent({ text, sql, backendId: 1 }, { reply: { uncommitted } });
  const truncate = statement('TRUNCATE t', { locksTables: true }, true);
  const forSession = statement('LOCK TABLES t WRITE', { locksTables: true }, false);
  const create = (isOpen: boolean) => statement('CREATE TABLE t', { changesSchema: true }, isOpen);

  it.each([
    ['lasts for its transaction', [truncate, statement('SELECT ?', {}, true)], true],
    ['ends with it', [truncate, statement('COMMIT', {}, false)], false],
    ['is taken by a change of the schema', [create(true)], true],
    ['ends with such a change', [create(false)], false],
    ['can last for a session', [forSession], true],
    ['ends with UNLOCK', [forSession, statement('UNLOCK TABLES', {}, false)], false],
    ['is not taken by a held request', [{ ...truncate, sentMs: undefined }], false],
  ])('%s', (_, exchanges, isHeld) => {
    expect(heldTableLock(exchanges) !== undefined).toBe(isHeld);
  });
});
