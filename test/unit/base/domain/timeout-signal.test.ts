import { once } from 'node:events';
import { Session } from 'node:inspector/promises';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { timeoutSignal } from '../../../../src/base/domain/waiting.ts';

test('a combined timeout still fires after a garbage collection', async () => {
  const signal = AbortSignal.any([new AbortController().signal, timeoutSignal(200)]);
  const aborted = once(signal, 'abort');
  await setImmediate();
  const session = new Session();
  session.connect();
  await session.post('HeapProfiler.collectGarbage');
  await aborted;
  await setImmediate();
  session.disconnect();
  expect(signal.reason).toMatchObject({ name: 'TimeoutError' });
});
