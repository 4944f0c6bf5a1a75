/** Tests the reconstruction of past holders from events, including across a compaction. */
import { describe, expect, test } from 'vitest';
import { Replay } from '../../../../../src/systems/etcd/backend/replay.ts';
import type { KeyEvent } from '../../../../../src/systems/etcd/client/watch.ts';
import { ConventionSet } from '../../../../../src/locks/conventions/convention-set.ts';
import { etcdConventions } from '../../../../../src/systems/etcd/conventions/built-in.ts';
import { parseText } from '../../../../../src/base/domain/text.ts';
import type { EtcdKey } from '../../../../../src/systems/etcd/conventions/types.ts';

const first = { key: '/jobs/build/694d7a1b2c3d4e01', lease: 0x694d7a1b2c3d4e01n };
const second = { key: '/jobs/build/694d7a1b2c3d4e02', lease: 0x694d7a1b2c3d4e02n };
type Contender = typeof first;

function replay(): Replay {
  const conventions = new ConventionSet([], etcdConventions);
  return new Replay(conventions, parseText('/jobs/build'), 'prefix');
}

function put({ key, lease }: Contender, owner: string, at: number, created = at): KeyEvent {
  return event('Put', key, owner, at, created, lease);
}

function del({ key }: Contender, at: number): KeyEvent {
  return event('Delete', key, '', at, 0, 0n);
}

function event(
  type: KeyEvent['type'],
  key: string,
  value: string,
  at: number,
  created: number,
  lease: bigint,
): KeyEvent {
  const kv = {
    key: Buffer.from(key),
    value: Buffer.from(value),
    create_revision: String(created),
    mod_revision: String(at),
    version: '1',
    lease: String(lease),
  };
  return { type, kv, prev_kv: null };
}

function stored({ key, lease }: Contender, owner: string, created: number): EtcdKey {
  return {
    key: parseText(key),
    value: parseText(owner),
    createRevision: BigInt(created),
    modRevision: BigInt(created),
    version: 1n,
    lease,
  };
}

/** Each hold as `owner created how`. */
function told(of: Replay): readonly string[] {
  const { past, holding } = of.result();
  return [...past, ...(holding === undefined ? [] : [holding])].map(
    ({ owner, createRevision, ended }) => `${owner} ${createRevision} ${ended.how}`,
  );
}

describe('a replay', () => {
  test('applies the events of one revision as one step', () => {
    const one = replay();
    one.apply([put(first, 'a', 5), put(second, 'b', 6), del(first, 7), put(first, 'a', 7)]);
    expect(told(one)).toEqual(['a 5 deleted', 'b 6 holding']);
  });

  test('does not treat a value update on the same lease as a new hold', () => {
    const one = replay();
    one.apply([put(first, 'a', 5), put(first, 'a again', 6, 5)]);
    expect(told(one)).toEqual(['a again 5 holding']);
  });

  test('reports the end of a hold as unknown if it was compacted', () => {
    const one = replay();
    one.apply([put(first, 'a', 5)]);
    one.restart([stored(second, 'b', 8)], 9n);
    one.apply([del(second, 10)]);
    expect(told(one)).toEqual(['a 5 unknown', 'b 8 deleted']);
    expect(one.result().past[0]?.ended).toMatchObject({
      reason:
        'this holder lost or released the lock before revision 9, and etcd has compacted that part of its history',
    });
  });

  test('continues a hold that outlived the compaction', () => {
    const one = replay();
    one.apply([put(first, 'a', 5)]);
    one.restart([stored(first, 'a', 5)], 9n);
    expect(told(one)).toEqual(['a 5 holding']);
  });
});

test('a contender that waits for an older key under the prefix holds only once that key is gone', () => {
  const data = { key: '/jobs/build/state', lease: 0n };
  const blocked = replay();
  blocked.apply([put(data, 'idle', 2), put(first, '', 3), put(second, '', 4), del(first, 5)]);
  expect(blocked.result()).toEqual({ past: [], holding: undefined });
  blocked.apply([del(data, 6)]);
  expect(blocked.result()).toMatchObject({ past: [], holding: { key: second.key } });
});
