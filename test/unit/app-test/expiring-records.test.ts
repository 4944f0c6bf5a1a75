import { expect, it } from 'vitest';
import { hasExpiringRecord } from '../../../src/app-test/engine/expiring-records.ts';
import type { TrialExecutor } from '../../../src/app-test/engine/trial-executor.ts';
import type { LockEntry } from '../../../src/chaos/services/services.ts';
import { partial } from '../../helpers/partial.ts';

const leaseMs = 10_000;

/** A has taken the lock, and then written `order:0` to `order:249`. Only `brief` expires with the lease. */
function trialWith(brief: string): TrialExecutor {
  const write = (record: string) => ({
    channel: 'lock',
    request: { effect: 'write', records: [record] },
  });
  const orders = Array.from({ length: 250 }, (_, id) => write(`order:${id}`));
  const read = (record: string): Promise<LockEntry[]> => {
    const ttlMs = record === brief ? leaseMs : 100 * leaseMs;
    return Promise.resolve([{ id: 'value', waiting: false, expiry: 'server', ttlMs }]);
  };
  return partial<TrialExecutor>({
    exchangesOf: () => [{ ...write('mutex'), lockEffect: 'acquire' }, ...orders],
    tracker: { recordsOf: () => ['mutex'] },
    testbed: { services: new Map([['lock', { store: { read } }]]) },
  });
}

it.each(['order:0', 'order:100', 'order:249'])(
  'finds that %s expires with the lease, although keys with similar names do not',
  async (key) => {
    expect(await hasExpiringRecord(trialWith(key), 'A', leaseMs)).toBe(true);
  },
);

it('does not count the lock itself', async () => {
  expect(await hasExpiringRecord(trialWith('mutex'), 'A', leaseMs)).toBe(false);
});
