import { describe, expect, test } from 'vitest';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { FollowedLocks } from '../../../../src/on-call/watch/followed-locks.ts';
import { lock } from '../../../helpers/audit-facts.ts';

const everyMs = 1000;
const [a, b] = [lock('a', 60_000), lock('b', 60_000)];
const follow = (limit = 10) => new FollowedLocks({ limit, everyMs, rereadsPerSecond: 100 });
/** Returns the names to reread before the next routine poll is due. */
const chosen = (locks: FollowedLocks): readonly string[] =>
  locks.choose(performance.now() + everyMs / 2).map(({ name }) => name);

describe('rereading after a listing', () => {
  test('skips locks changed before the listing started', () => {
    const locks = follow();
    locks.touch(a.ref);
    locks.listed([a, b], true, performance.now() + 1);
    expect(chosen(locks)).toEqual([]);
  });

  test('includes locks changed during the listing', () => {
    const locks = follow();
    const startedMs = performance.now();
    locks.touch(b.ref);
    locks.touch({ name: stringToText('new') });
    locks.listed([a, b], true, startedMs);
    // Known locks come first.
    expect(chosen(locks)).toEqual(['b', 'new']);
    expect(chosen(locks)).toEqual([]);
  });

  test('includes locks missing from a partial listing', () => {
    const locks = follow();
    locks.listed([a, b], true, performance.now());
    locks.listed([b], false, performance.now());
    expect(chosen(locks)).toEqual(['a']);
    expect(locks.reread([a.ref], [])).toHaveLength(1);
  });
});

test('limits the number of followed and pending locks', () => {
  const locks = follow(1);
  locks.listed([a, b], true, performance.now());
  expect(locks.touch(b.ref)).toBe(false);
  expect(locks.touch(a.ref)).toBe(true);
  expect(chosen(locks)).toEqual(['a']);
});
