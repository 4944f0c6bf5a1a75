import { expect, test } from 'vitest';
import { untilAborted } from '../../../../src/base/domain/waiting.ts';

test('finished work gives its result after an abort, and pending work is interrupted', async () => {
  const signal = AbortSignal.abort();
  await expect(untilAborted(Promise.all([]), signal)).resolves.toEqual([]);
  await expect(untilAborted(new Promise(() => undefined), signal)).rejects.toMatchObject({
    code: 'interrupted',
  });
});
