/** An SQL invariant is not tested by a trial that wrote nothing that it reads. */
import { expect, it } from 'vitest';
import type { Executor } from '../../../src/app-test/engine/executor.ts';
import { unwrittenInvariants } from '../../../src/app-test/engine/unwritten-invariants.ts';
import { tableLinksOf } from '../../../src/systems/sql/app/table-links.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { parseStatements } from '../../../src/systems/sql/postgres/app/parse.ts';
import { describeStatements } from '../../../src/systems/sql/statements/request.ts';
import { partial } from '../../helpers/partial.ts';

const tables = tableLinksOf([
  ...['payments', 'refunds', 'orders', 'lines'].map((name) => ({ name, fact: 'plain' })),
  { name: 'totals', fact: 'reads-more' },
  { name: 'audited', fact: 'writes-more' },
  { name: 'lines', fact: 'cascades', parent: 'orders' },
]);
const sql = { readLinks: () => Promise.resolve({ tables, isStateful: () => false }) };

function unwritten(query: string, statements: readonly string[]) {
  const trace = new Trace();
  for (const text of statements) {
    const parsed = parseStatements(text, () => false);
    trace.add('A', 'db', describeStatements([text], parsed), true);
  }
  const file = { invariants: [{ sql: { name: 'paid-once', on: 'db', query } }] };
  const testbed = { file, services: new Map([['db', { sql }]]) };
  const completion = { traits: { isQueued: false } };
  return unwrittenInvariants(
    partial<Executor>({
      testbed,
      exchanges: trace.exchanges,
      completion,
    }),
  );
}

const pay = [
  'BEGIN',
  'SELECT * FROM refunds FOR UPDATE',
  'INSERT INTO payments VALUES (1)',
  'COMMIT',
];

it.each([
  ['payments', [], []],
  ['public.Payments', [], []],
  ['"payments" p JOIN refunds r ON true', [], []],
  ['refunds', [], ['paid-once']],
  ['refunds', ['SELECT pg_advisory_lock(1)'], ['paid-once']],
  ['refunds', ['CALL refund(1)'], []],
  ['refunds', ['INSERT INTO audited VALUES (1)'], []],
  ['totals', [], []],
  ['lines', [], ['paid-once']],
  ['lines', ['DELETE FROM orders'], []],
])('after a payment, a query of %s with %j leaves untested: %j', async (from, more, names) => {
  expect(await unwritten(`SELECT count(*) FROM ${from}`, [...pay, ...more])).toEqual(names);
});
