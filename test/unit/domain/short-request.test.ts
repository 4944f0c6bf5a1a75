import { expect, it } from 'vitest';
import { pointText } from '../../../src/domain/run/app-report.ts';
import { shortRequest } from '../../../src/domain/run/short-request.ts';

const columns = 'name, priority, data, state, '.repeat(40);
const statement = (write: string) =>
  `WITH next AS (SELECT ${columns} id FROM job FOR UPDATE SKIP LOCKED) ${write} (${columns}) WHERE state = ?`;

it('keeps a short request', () => {
  expect(shortRequest('UPDATE job SET state = ?')).toBe('UPDATE job SET state = ?');
});

it('keeps the beginning, the written table and the end of a long statement', () => {
  expect(shortRequest(statement('INSERT INTO archive'))).toBe(
    'WITH next AS (SELECT name, priority, data, state, … INSERT INTO archive … data, state, ) WHERE state = ? [2416 characters]',
  );
});

it.each(['x'.repeat(5000), `UPDATE ${'t'.repeat(99)}1 `.repeat(50), statement('UPDATE job')])(
  'bounds the text of a point (%#)',
  (request) => {
    const point = { id: 'db:3fa2c1', channel: 'db', request, occurrence: 1, writes: true };
    expect(pointText(point).length).toBeLessThan(220);
  },
);
