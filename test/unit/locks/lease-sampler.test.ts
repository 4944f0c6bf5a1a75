import { expect, test } from 'vitest';
import { unknown } from '../../../src/base/domain/known.ts';
import { sampleTtl, type LeaseSource } from '../../../src/locks/lease-sampler.ts';

test('a renewal that the first poll finds is given no period', async () => {
  const source: LeaseSource = {
    inspected: { ttlMs: 2000, epoch: undefined },
    minIntervalMs: 50,
    neededMs: () => unknown('the schedule is unknown'),
    read: () => Promise.resolve({ ttlMs: 5000, end: undefined }),
  };
  const { signal } = new AbortController();
  expect(await sampleTtl(source, { forMs: 'auto', signal, onProgress: undefined })).toMatchObject({
    outcome: 'renewed',
    note: 'renewed once between two reads',
  });
});
