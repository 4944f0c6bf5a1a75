import { expect, onTestFinished, test, vi } from 'vitest';
import { HeldMarker, markTarget } from '../../../../src/chaos/live/run-marker.ts';
import type { Grant, LockClient } from '../../../../src/chaos/protocol/protocol.ts';
import type { ChaosSystems } from '../../../../src/chaos/protocol/systems.ts';
import { TargetError } from '../../../../src/base/domain/errors.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { partial } from '../../../helpers/partial.ts';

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

test.each([
  [false, expect.stringContaining('another run may have used the target')],
  [true, undefined],
])(
  'a lost marker is taken again, and only server faults (%s) explain it',
  async (hasServerFaults, doubt) => {
    const grant = partial<Grant>({});
    const client = partial<LockClient>({
      renew: () => Promise.resolve({ outcome: 'fail', code: 'not-owner' }),
      acquire: () => Promise.resolve({ outcome: 'ok', grant }),
      release: () => Promise.resolve({ outcome: 'ok' }),
      close: () => Promise.resolve(),
    });
    const marker = new HeldMarker(client, grant, {
      hasServerFaults,
      holder: vi.fn(),
      released: vi.fn(),
    });
    onTestFinished(() => marker.release());
    expect(await marker.confirm()).toBe(true);
    expect(marker.doubt).toEqual(doubt);
  },
);
