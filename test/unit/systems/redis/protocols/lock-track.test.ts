import { describe, expect, test } from 'vitest';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import { LockTrack } from '../../../../../src/systems/redis/protocols/lock-track.ts';
import type { RecordPoll } from '../../../../../src/systems/redis/lock-reader.ts';

const a = stringToText('a');
const b = stringToText('b');

function track(...looks: readonly RecordPoll[]): LockTrack {
  const lock = new LockTrack();
  for (const look of looks) lock.add(look);
  return lock;
}
const held = (atMs: number, ttlMs: number | undefined, owner = a): RecordPoll => ({
  atMs,
  owner,
  ttlMs,
  leaseMs: undefined,
});
const absent = (atMs: number): RecordPoll => ({
  atMs,
  owner: undefined,
  ttlMs: undefined,
  leaseMs: undefined,
});

describe('LockTrack', () => {
  test('expired requires a decreasing TTL and an end after the deadline', () => {
    expect(track(held(0, 500), held(300, 200), absent(510)).end(a).cause).toBe('expired');
    expect(track(held(0, 500), held(300, 200), held(510, 400, b)).end(a).cause).toBe('expired');
  });

  test('a single poll does not prove expiry', () => {
    expect(track(held(0, 500), absent(510)).end(a).cause).toBe('unknown');
  });

  test('a single poll proves expiry if its TTL is below the stored lease length', () => {
    const look = { ...held(10, 490), leaseMs: 500 };
    expect(track(look, absent(510)).end(a).cause).toBe('expired');
    expect(track({ ...look, ttlMs: 500 }, absent(520)).end(a).cause).toBe('unknown');
  });

  test('an end before the deadline is an early removal, with or without a successor', () => {
    expect(track(held(0, 500), held(300, 200), absent(499)).end(a).cause).toBe('removed-early');
    expect(track(held(0, 500), held(1, 499), held(2, 500, b)).end(a).cause).toBe('removed-early');
  });

  test('a renewal moves the deadline', () => {
    const looks = [held(0, 500), held(300, 200), held(400, 500), absent(700)];
    expect(track(...looks).end(a).cause).toBe('removed-early');
  });

  test('a record without a TTL cannot have expired', () => {
    expect(track(held(0, undefined), absent(10_000)).end(a).cause).toBe('removed-early');
  });

  test('the cause is unknown for an owner that was never seen or still holds', () => {
    expect(track(absent(0)).end(a).cause).toBe('unknown');
    expect(track(held(0, 500)).end(a).cause).toBe('unknown');
  });
});
