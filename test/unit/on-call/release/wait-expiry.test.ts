import { expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import type { PlanRequest } from '../../../../src/on-call/release/plan.ts';
import { waitForExpiry } from '../../../../src/on-call/release/wait-expiry.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { lockOf } from '../../../helpers/looks.ts';

/** The lock is gone once `leaseAt` returns nothing. */
function waitThrough(leaseAt: (read: number) => readonly [term: number, ttlMs: number] | false) {
  const lock = lockOf({});
  let reads = 0;
  const inspect = () => {
    const [term, ttlMs] = leaseAt(reads++) || [];
    const lease = { kind: 'ttl', ttlMs, grantedMs: known(9000), epoch: `raft term ${term}` };
    return Promise.resolve(term && { ...lock, lease });
  };
  const backend = { inspect } as unknown as Backend;
  const request = { ref: lock.ref } as PlanRequest;
  return waitForExpiry(backend, request, neverAborted(), () => undefined);
}

test('an election restarts the wait', async () => {
  const waited = waitThrough((read) => read < 12 && (read === 0 ? [1, 0] : [2, 9000]));
  expect(await waited).toMatchObject({ now: 'free' });
});

test('a renewal after an election still ends it', async () => {
  await expect(waitThrough((read) => (read < 2 ? [read + 1, 0] : [2, 9000]))).rejects.toMatchObject(
    { code: 'still-held', hint: expect.stringContaining('alive') as unknown },
  );
});

test('repeated elections end it without a verdict on the holder', async () => {
  await expect(waitThrough((read) => [read + 1, 9000])).rejects.toMatchObject({
    code: 'still-held',
    hint: expect.not.stringContaining('alive') as unknown,
  });
});
