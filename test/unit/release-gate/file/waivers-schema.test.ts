import { describe, expect, test } from 'vitest';
import { allChecks } from '../../../helpers/audit-checks.ts';
import { parseWaivers } from '../../../../src/release-gate/file/waivers-schema.ts';

const nowMs = Date.parse('2026-12-01T12:00:00Z');
const entry = (change: Readonly<Record<string, string>> = {}): string => {
  const fields = {
    id: 'R12',
    scope: 'redis://10.0.0.*',
    reason: 'NTP change OPS-88',
    owner: 'storage',
    expires: '2027-01-31',
    ...change,
  };
  return `version: 1\nwaivers:\n  - ${Object.entries(fields)
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}`)
    .join('\n    ')}\n`;
};
const parse = (text: string) => parseWaivers(text, 'w.yaml', allChecks, nowMs);

describe('a waiver file', () => {
  test('yields the check, scope, reason, owner and expiry date', () => {
    expect(parse(entry({ id: 'R04' }))).toEqual([
      {
        id: 'R04',
        scope: 'redis://10.0.0.*',
        reason: 'NTP change OPS-88',
        owner: 'storage',
        expires: '2027-01-31',
        place: 'w.yaml:3',
      },
    ]);
  });

  test.each([
    [
      { id: 'R04', expires: '2027-06-01' },
      /w\.yaml:7:14: the expiry date "2027-06-01" is 182 days from now/,
    ],
    [{ id: 'R04', expires: '2027-02-30' }, /"2027-02-30" is not a date/],
    [{ id: 'R404' }, /w\.yaml:3:9: unknown check "R404"/],
    [{ id: 'R04', reason: '' }, /w\.yaml:5:13: "reason" must have at least 3 characters/],
  ])('rejects %j with a specific error', (change, message) => {
    expect(() => parse(entry(change))).toThrow(message);
  });

  test('may contain an expired waiver', () => {
    expect(parse(entry({ id: 'R04', expires: '2026-11-30' }))).toHaveLength(1);
  });
});
