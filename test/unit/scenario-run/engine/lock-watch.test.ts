import { expect, test, vi } from 'vitest';
import { observationFailed } from '../../../../src/chaos/protocol/observation.ts';
import { LockWatch, type WatchedLock } from '../../../../src/scenario-run/engine/lock-watch.ts';
import { partial } from '../../../helpers/partial.ts';

function watchThatFailsOnce(limits: Pick<WatchedLock, 'recoveryMs' | 'signal'>) {
  const afterFailure = (value: unknown) =>
    vi.fn().mockRejectedValueOnce(observationFailed('no primary')).mockResolvedValue(value);
  const observer = {
    state: afterFailure({ kind: 'held', owner: 'A', record: 'lock' }),
    grants: afterFailure([{ owner: 'A', order: 1n }]),
  };
  const parts = partial<WatchedLock>({ observer, recorder: { record: vi.fn() } });
  return new LockWatch({ ...parts, ...limits });
}

test('reads the lock and its grants after a failover', async () => {
  const watch = watchThatFailsOnce({});
  expect(await watch.look()).toMatchObject({ owner: 'A' });
  expect(watch.grants).toMatchObject([{ owner: 'A' }]);
});

test.each([{ recoveryMs: 0 }, { signal: AbortSignal.abort() }])(
  'gives up with %o',
  async (limits) => {
    await expect(watchThatFailsOnce(limits).look()).rejects.toMatchObject({
      code: 'observation-failed',
    });
  },
);
