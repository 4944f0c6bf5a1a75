import { describe, expect, test } from 'vitest';
import { readChain } from '../../../../src/on-call/release-log/audit-log.ts';
import { auditRecords } from '../../../../src/on-call/release-log/audit-records.ts';

/** Returns the text of a log, without a valid hash chain. */
function logOf(...lines: readonly object[]): string {
  return lines.map((line) => `${JSON.stringify(line)}\n`).join('');
}

function records(...lines: readonly object[]) {
  return auditRecords(readChain(logOf(...lines)).lines);
}

const day = '2026-12-02';
const intent = {
  at: `${day}T02:54:10.000Z`,
  kind: 'intent',
  lock: 'report:eod',
  clusterId: 'c1',
  user: 'ann',
  host: 'desk',
  target: 'redis://10.0.0.4:6379',
  expect: 'r1.5be2c07d',
  reason: 'INC-4711',
  holders: { kind: 'known', value: [{ owner: '7a02be' }] },
  overrides: { 'owner-connection': 'batch-7 is gone' },
  previous: '',
};
const outcome = { ...intent, kind: 'outcome', outcome: 'released', intent: `${day}#1` };

describe('recorded releases', () => {
  test("combine an intent with its outcome and use the outcome's position", () => {
    expect(records(intent, outcome)).toEqual([
      {
        place: `${day}#2`,
        at: intent.at,
        lock: 'report:eod',
        outcome: 'released',
        owners: ['7a02be'],
        user: 'ann',
        host: 'desk',
        target: 'redis://10.0.0.4:6379',
        expect: 'r1.5be2c07d',
        reason: 'INC-4711',
        overrides: { 'owner-connection': 'batch-7 is gone' },
      },
    ]);
  });

  test('have no outcome if interrupted, even when a later release has one', () => {
    const second = { ...outcome, intent: `${day}#2` };
    expect(records(intent, intent, second).map((one) => one.outcome)).toEqual([
      undefined,
      'released',
    ]);
  });

  test('without an intent reference are paired by lock name', () => {
    const older = { ...outcome, intent: undefined };
    const other = { ...intent, lock: 'other' };
    expect(records(intent, other, older).map((one) => one.outcome)).toEqual([
      'released',
      undefined,
    ]);
  });

  test('are numbered by line within each day, counting invalid lines', () => {
    const next = { ...intent, at: '2026-12-03T00:00:00.000Z' };
    const text = `${logOf(intent)}{"at":"${day}", cut off\n${logOf(intent, next)}`;
    expect(auditRecords(readChain(text).lines).map((one) => one.place)).toEqual([
      `${day}#1`,
      `${day}#3`,
      '2026-12-03#1',
    ]);
  });

  test('have control characters escaped and invalid fields dropped', () => {
    const [record] = records({
      ...intent,
      at: '\u001B[2J',
      lock: 'a\nb',
      reason: '\u001B]0;x\u0007',
      user: 5,
      holders: [{ owner: 'x' }],
      overrides: { 'a\n': '\r' },
    });
    expect(record).toMatchObject({
      at: '\\x1b[2J',
      lock: 'a\\nb',
      reason: '\\x1b]0;x\\x07',
      user: undefined,
      owners: [],
      overrides: { 'a\\n': '\\r' },
    });
  });
});
