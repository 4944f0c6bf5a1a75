import { expect, it } from 'vitest';
import { commitStepsOf } from '../../../src/app-test/lock/commits.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { skipAttributes } from '../../../src/systems/sql/mysql/app/packets.ts';
import { normalizeStatement } from '../../../src/systems/sql/statements/statement.ts';

it.each([
  ['mysql', String.raw`SELECT 'a\'b', "c\"d", 'e''f', 0xAB # g`, 'SELECT ?'],
  ['mysql', "SELECT `it's` FROM t WHERE a = 'cut off\\", "SELECT `it's` FROM t WHERE a = ?"],
  ['mysqlWithoutEscapes', String.raw`SELECT 'a\', 'b'`, 'SELECT ?'],
] as const)('removes the values in %s: %s', (syntax, sql, text) => {
  expect(normalizeStatement(sql, syntax)).toBe(text);
});

it('skips the attributes of a MySQL query', () => {
  const payload = Buffer.from('\x03\x02\x01\0\x01\xfe\0\x01a\x03\0\x01b\x02hi1234DO 1', 'latin1');
  expect(payload.subarray(skipAttributes(payload)).toString()).toBe('DO 1');
});

it('separates a release from the acquisition that it unblocked', () => {
  const commits = (['B', 'A'] as const).map((name) => {
    const request = { text: 'UPDATE', effect: 'write', payloads: [Buffer.from(name)] } as const;
    const exchange = new Trace().add(name, 'lock', request, false);
    return { ...exchange, committed: [exchange] };
  });
  const row = (id: string) => ({ id, values: [id], waiting: false, expiry: 'server' }) as const;
  expect(
    commitStepsOf({ before: [{ ...row('A'), owner: 'A' }], after: [row('B')] }, commits),
  ).toMatchObject([
    { after: [], cause: { instance: 'A' } },
    { after: [{ id: 'B' }], cause: { instance: 'B' } },
  ]);
  // B's upsert waited for A's acquisition, and changed nothing.
  expect(commitStepsOf({ before: [], after: [row('A')] }, commits)).toMatchObject([
    { cause: { instance: 'A' } },
  ]);
});
