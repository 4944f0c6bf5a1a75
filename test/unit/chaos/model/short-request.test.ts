import { expect, it } from 'vitest';
import { pointText } from '../../../../src/chaos/model/trial-names.ts';
import { shortRequest } from '../../../../src/chaos/model/short-request.ts';

const columns = 'name, priority, data, state, '.repeat(40);
const statement = (write: string) =>
  `WITH next AS (SELECT ${columns} id FROM job FOR UPDATE SKIP LOCKED) ${write} (${columns}) WHERE state = ?`;

it('keeps a short request', () => {
  expect(shortRequest('UPDATE job SET state = ?')).toBe('UPDATE job SET state = ?');
});

it.each([
  [statement('INSERT INTO archive'), 'INSERT INTO archive'],
  [
    `SELECT ${columns} "stock"."id" FROM "stock" WHERE "stock"."id" = ? LIMIT ?`,
    'SELECT stock WHERE id = ?',
  ],
  [
    `SELECT ${columns} o.id FROM shop.\`order\` o LEFT JOIN line l ON l.order_id = o.id WHERE ((o.id = ?::int) AND l.n IN (?)) FOR UPDATE`,
    'SELECT order JOIN … WHERE id = ? AND l.n IN (?) FOR UPDATE',
  ],
  [
    `SELECT COUNT(DISTINCT("order"."id")) AS "cnt" FROM "order" "order" WHERE ("order"."a" = ? OR "order"."b" = ?)`,
    'SELECT COUNT(…) FROM order WHERE (a = ? OR b = ?)',
  ],
  [
    'SELECT coalesce(sum(amount), ?)::int AS n FROM expense WHERE team_id = ? AND state = ?',
    'SELECT SUM(…) FROM expense WHERE team_id = ? AND state = ?',
  ],
  [
    'UPDATE "basket" SET "owner_id" = ?, "status" = ?, "merged" = COALESCE("merged", ?), "n" = ? WHERE "basket"."id" = ?',
    'UPDATE basket SET owner_id, status, … WHERE id = ?',
  ],
  [
    `DELETE FROM "session" WHERE "session"."key" = ? RETURNING ${columns} id`,
    'DELETE FROM session WHERE key = ?',
  ],
  [
    `BEGIN; INSERT INTO t (${columns} id) VALUES (?) ON CONFLICT DO NOTHING`,
    'BEGIN; INSERT INTO t ON CONFLICT',
  ],
  [
    'WITH paid AS (UPDATE invoice SET paid = ? WHERE id = ? RETURNING id) INSERT INTO payout SELECT id FROM paid',
    'UPDATE invoice SET paid WHERE id = ? and INSERT INTO payout',
  ],
])('shortens a long statement to its verb, table and condition (%#)', (text, short) => {
  expect(shortRequest(text)).toBe(short);
});

it.each(['x'.repeat(5000), `UPDATE ${'t'.repeat(99)}1 `.repeat(50), statement('UPDATE job')])(
  'bounds the text of a point (%#)',
  (request) => {
    const point = { id: 'db:3fa2c1', channel: 'db', request, occurrence: 1, writes: true };
    expect(pointText(point).length).toBeLessThan(220);
  },
);
