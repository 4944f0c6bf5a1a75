import { expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import type { RenewalSample } from '../../../../src/locks/model/lease.ts';
import { noSample } from '../../../../src/locks/model/liveness.ts';
import type { LockDetail } from '../../../../src/locks/model/lock.ts';
import { withLatestLease } from '../../../../src/on-call/release/latest-lease.ts';
import { guardInput } from './guard-input.ts';
import { partial } from '../../../helpers/partial.ts';

const { detail } = guardInput({});
const atMs = performance.now() - 60_000;

/** The observation ended a minute ago at a renewal, with 600 s left. */
const renewed: RenewalSample = {
  ...noSample('renewed', 'renewed once in 95ms'),
  observations: [{ atMs, ttlMs: 600_000, incarnation: undefined, epoch: undefined }],
  lastRenewal: { afterMs: atMs - 95, beforeMs: atMs },
};

function afterReading(now: LockDetail | undefined): Promise<RenewalSample | undefined> {
  const backend = partial<Backend>({ inspect: () => Promise.resolve(now) });
  return withLatestLease(backend, detail, renewed, neverAborted());
}

test.each([
  ['has been renewed again', 599_000, atMs],
  ['has only counted down', 300_000, atMs - 95],
])('a lease that %s has its current TTL and last renewal', async (_, ttlMs, afterMs) => {
  const lease = { kind: 'ttl', ttlMs, grantedMs: known(600_000) } as const;
  expect(await afterReading({ ...detail, lease })).toMatchObject({
    outcome: 'renewed',
    observations: [{ ttlMs: 600_000 }, { ttlMs }],
    lastRenewal: { afterMs },
  });
});

test('a grant that has ended since its renewal is not called renewed', async () => {
  const owner = stringToText('next');
  const holders = known([{ owner, place: known({ source: 'value' } as const), holds: 1 }]);
  expect(await afterReading(undefined)).toMatchObject({ outcome: 'gone' });
  expect(await afterReading({ ...detail, holders })).toMatchObject({ outcome: 'changed-hands' });
});
