/** Tests the key names of fencepost's fenced lock. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  fencedKeys,
  parseFencedKey,
} from '../../../../../src/systems/redis/conventions/fenced-layout.ts';

test('every key parses back to its lock name and part', () => {
  fc.assert(
    fc.property(fc.string({ minLength: 1 }), (name) => {
      const keys = fencedKeys(name);
      expect(parseFencedKey(keys.lock)).toEqual({ name, part: 'lock' });
      expect(parseFencedKey(keys.fence)).toEqual({ name, part: 'fence' });
      expect(parseFencedKey(keys.history)).toEqual({ name, part: 'history' });
    }),
  );
});

test('rejects other key formats and an empty name', () => {
  expect(parseFencedKey('lock:orders')).toBeUndefined();
  expect(parseFencedKey('fencepost:{}:lock')).toBeUndefined();
  expect(parseFencedKey('fencepost:{a}:other')).toBeUndefined();
});
