import { describe, expect, test } from 'vitest';
import {
  covers,
  everyKey,
  keyRange,
  prefixRange,
} from '../../../../../src/systems/etcd/client/key-range.ts';
import { parseText, textToBytes } from '../../../../../src/base/domain/text.ts';

const prefix = (name: string) => prefixRange(textToBytes(name));
const key = (name: string) => keyRange(parseText(name));

describe('key range coverage', () => {
  test.each([
    ['a prefix has the keys below it', [prefix('/locks/')], key('/locks/a'), true],
    ['a prefix has the prefixes below it', [prefix('/locks/')], prefix('/locks/a/'), true],
    ['a prefix has no other keys', [prefix('/locks/')], key('/lock'), false],
    ['one key is no prefix', [key('/locks/')], prefix('/locks/'), false],
    [
      'two that meet are one',
      [prefix('/b'), prefix('/a')],
      { ...prefix('/a'), end: textToBytes('/c') },
      true,
    ],
    [
      'a gap is a gap',
      [prefix('/a'), prefix('/c')],
      { ...prefix('/a'), end: textToBytes('/d') },
      false,
    ],
    ['every key is all of them', [everyKey], everyKey, true],
    ['a prefix is not every key', [prefix('/')], everyKey, false],
    ['none has nothing', [], key('a'), false],
  ])('%s', (_what, ranges, wanted, expected) => {
    expect(covers(ranges, wanted)).toBe(expected);
  });
});
