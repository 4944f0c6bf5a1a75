import { describe, expect, test } from 'vitest';
import { stringToText } from '../../../../src/domain/text.ts';
import { FollowedLocks } from '../../../../src/locks/watch/followed-locks.ts';
import { lock } from '../../../helpers/audit-facts.ts';

const everyMs = 1000;
const [a, b] = [lock('a', 60_000), lock('b', 60_000)];
const follow = (limit = 10) => new FollowedLocks({ limit, everyMs, rereadsPerSecond: 100 });
/** Names that are read next, where the server tells of everything that is written. */
const chosen = (locks: FollowedLocks): readonly string[] =>
  locks.choose('everything', performance.now() + everyMs).map(({ name }) => name);

describe('what is read again after a listing', () => {
  test('nothing that happened before it began', () => {
    const locks = follow();
    locks.touch(a.ref);
    locks.listed([a, b], true, performance.now() + 1);
    expect(chosen(locks)).toEqual([]);
  });

  test('what happened while it went on: it may have been read before that', () => {
    const locks = follow();
    const startedMs = performance.now();
    locks.touch(b.ref);
    locks.touch({ name: stringToText('new') });
    locks.listed([a, b], true, startedMs);
    // Those that are known come first.
    expect(chosen(locks)).toEqual(['b', 'new']);
    expect(chosen(locks)).toEqual([]);
  });

  test('what a listing in part did not show', () => {
    const locks = follow();
    locks.listed([a, b], true, performance.now());
    locks.listed([b], false, performance.now());
    expect(chosen(locks)).toEqual(['a']);
    expect(locks.reread([a.ref], [])).toHaveLength(1);
  });
});

test('no more than the limit is followed or waits to be read', () => {
  const locks = follow(1);
  locks.listed([a, b], true, performance.now());
  expect(locks.touch(b.ref)).toBe(false);
  expect(locks.touch(a.ref)).toBe(true);
  expect(chosen(locks)).toEqual(['a']);
});
