import { describe, expect, test } from 'vitest';
import type { Guard } from '../../../../src/on-call/release/guard.ts';
import {
  checkOverrides,
  parseOverrides,
  standing,
} from '../../../../src/on-call/release/overrides.ts';

const soft: Guard = {
  name: 'owner-connection',
  level: 'soft',
  state: 'unknown',
  text: 'who knows',
};
const hard: Guard = { name: 'writable-side', level: 'hard', state: 'refused', text: 'a replica' };

describe('overrides', () => {
  test('parses a name and a reason that contains equals signs', () => {
    expect([...parseOverrides(['owner-connection=pod=batch-7 is gone'])]).toEqual([
      ['owner-connection', 'pod=batch-7 is gone'],
    ]);
  });

  test.each(['owner-connection', 'owner-connection=', '=why', 'owner-connection=  '])(
    '`%s` lacks its name or its reason',
    (text) => {
      expect(() => parseOverrides([text])).toThrow('is not in the form GUARD=REASON');
    },
  );

  test('rejects the … placeholder as a reason', () => {
    expect(() => parseOverrides(['owner-connection=…'])).toThrow('gives no reason');
  });

  test.each(['no-such-guard=x', 'audit-record=x', 'name-confirmed=x', 'fence=x'])(
    'rejects `%s`, which names no overridable guard',
    (text) => {
      expect(() => parseOverrides([text])).toThrow('is not a guard that can be overridden');
    },
  );

  test('cannot override a guard that is hard for this release', () => {
    const overrides = parseOverrides(['writable-side=x']);
    expect(() => {
      checkOverrides(overrides, [hard]);
    }).toThrow('cannot be overridden here: a replica');
    expect(standing([hard], overrides)).toEqual([hard]);
  });

  test('overrides only the named soft guard', () => {
    expect(standing([soft, hard], parseOverrides(['owner-connection=checked']))).toEqual([hard]);
    expect(standing([soft], parseOverrides(['no-renewal=checked']))).toEqual([soft]);
  });
});
