import { expect, test } from 'vitest';
import { unknown } from '../../../../src/base/domain/known.ts';
import { noSample } from '../../../../src/locks/model/liveness.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { withCurrentQueue } from '../../../../src/on-call/release/waiters.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { guardInput } from './guard-input.ts';
import { partial } from '../../../helpers/partial.ts';

function withWaiter(ttlMs: number): LockDetail {
  const lease = { kind: 'ttl', ttlMs, grantedMs: unknown('not read') } as const;
  const list = [{ position: 1, owner: undefined, lease }];
  return { ...guardInput({}).detail, waiters: { kind: 'exact', list } };
}

test.each([
  ['is read again', withWaiter(26_000), { kind: 'ttl', ttlMs: 26_000 }],
  ['is unknown if the grant has ended', undefined, { kind: 'unknown' }],
])('after an observation, the lease of a waiter %s', async (_, now, lease) => {
  const backend = partial<Backend>({ inspect: () => Promise.resolve(now) });
  const sample = noSample('not-renewed', 'no renewal in 20s');
  const { waiters } = await withCurrentQueue(backend, withWaiter(5000), sample, neverAborted());
  expect(waiters).toMatchObject({ list: [{ lease }] });
});
