/** The gap for an SQL invariant that reads nothing that the program writes. */
import { expect, it } from 'vitest';
import type { Invariant } from '../../../src/app-test/file/schema.ts';
import { idleInvariants } from '../../../src/app-test/sweep/idle-invariants.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { parseStatements } from '../../../src/systems/sql/postgres/app/parse.ts';
import { describeStatements } from '../../../src/systems/sql/statements/request.ts';

function gapsOf(query: string, statements: readonly string[], channel = 'db') {
  const trace = new Trace();
  for (const sql of statements) {
    const parsed = parseStatements(sql, () => false);
    trace.add('A', channel, describeStatements([sql], parsed), true);
  }
  const invariant = { sql: { name: 'paid-once', on: 'db', query } } as Invariant;
  return idleInvariants([invariant], trace.exchanges);
}

const pay = [
  'BEGIN',
  'SELECT * FROM refunds FOR UPDATE',
  'INSERT INTO payments VALUES (1)',
  'COMMIT',
];

it.each(['payments', 'public.Payments', '"payments" p JOIN refunds r ON true'])(
  'is absent if the query reads %s',
  (from) => {
    expect(gapsOf(`SELECT count(*) FROM ${from}`, pay)).toEqual([]);
  },
);

it('names the written tables if the query reads only others', () => {
  expect(gapsOf('SELECT count(*) FROM refunds', pay)).toEqual([
    expect.stringMatching(/^paid-once may be unable to fail, .* \(payments\)\.$/),
  ]);
});

it('counts no write to another database', () => {
  expect(gapsOf('SELECT count(*) FROM payments', pay, 'archive')).toEqual([
    expect.stringContaining('wrote nothing to "db"'),
  ]);
});

it('is absent if a procedure may have written the table', () => {
  expect(gapsOf('SELECT count(*) FROM refunds', [...pay, 'CALL refund(1)'])).toEqual([]);
});
