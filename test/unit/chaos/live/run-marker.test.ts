import { expect, test, vi } from 'vitest';
import { markTarget } from '../../../../src/chaos/live/run-marker.ts';
import type { ChaosSystems } from '../../../../src/chaos/protocol/systems.ts';
import { TargetError } from '../../../../src/base/domain/errors.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

test('releasing the marker closes the observer even if the cleanup fails', async () => {
  const failure = new TargetError('timed out', { code: 'timeout', definite: false });
  const observer = { cleanUp: () => Promise.reject(failure), close: vi.fn() };
  const client = {
    acquire: () => ({ outcome: 'ok' }),
    release: () => ({ outcome: 'ok' }),
    close: vi.fn(),
  };
  const systems = {
    openProtocol: () => ({ connect: () => client, observe: () => observer }),
    supportOf: () => ({ recordsReleases: true }),
  } as unknown as ChaosSystems;
  const marker = await markTarget(systems, parseTarget('redis://unused.invalid'), 'run', {
    will: vi.fn(),
    flush: vi.fn(),
    done: vi.fn(),
  });
  await marker.release();
  expect(observer.close).toHaveBeenCalledOnce();
});
