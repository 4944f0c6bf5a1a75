import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import {
  contendersOf,
  isOf,
  namePrefix,
} from '../../../../../src/systems/zookeeper/protocols/contenders.ts';

const [a, b, c] = ['a', 'b', 'c'].map((name) => namePrefix(stringToText(name)));

describe('contenders of a ZooKeeper queue', () => {
  test('are ordered by sequence, not by name', () => {
    const [first, second] = [a, b].sort();
    const children = [`${first ?? ''}0000000012`, `${second ?? ''}0000000007`];
    expect(contendersOf(children).map(({ sequence }) => sequence)).toEqual([7, 12]);
  });

  test('stay ordered when the sequence overflows and wraps to zero', () => {
    const ends = ['2147483646', '2147483647', '-2147483648', '-2147483647'];
    const children = ends.map((digits) => `${a ?? ''}${digits}`);
    expect(contendersOf([...children].reverse()).map(({ name }) => name)).toEqual(children);
    const round = ['-000000001', '0000000000'].map((digits) => `${b ?? ''}${digits}`);
    expect(contendersOf([...round].reverse()).map(({ name }) => name)).toEqual(round);
  });

  test('match only their own owner token', () => {
    fc.assert(
      fc.property(fc.string(), fc.string(), (one, other) => {
        const [token, stranger] = [stringToText(one), stringToText(other)];
        const [contender] = contendersOf([`${namePrefix(token)}0000000001`]);
        expect(contender && isOf(contender, token)).toBe(true);
        expect(contender && isOf(contender, stranger)).toBe(token === stranger);
      }),
    );
  });

  test('exclude nodes from other recipes', () => {
    const strangers = ['lock-0000000001', 'config', '0a1b__lock__0000000001', `${c ?? ''}x`];
    expect(contendersOf(strangers)).toEqual([]);
  });
});
