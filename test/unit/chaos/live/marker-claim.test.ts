import { expect, test } from 'vitest';
import { MarkerClaim } from '../../../../src/chaos/live/marker-claim.ts';
import type { ChaosSystems } from '../../../../src/chaos/protocol/systems.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { advanceUntil, useVirtualClock } from '../../../helpers/virtual-clock.ts';

/** A claim on a marker that `owner` holds until `endsMs`. It is gone between the last attempt and its read. */
function claimAfter(owner: string, endsMs: number) {
  useVirtualClock('setInterval', 'clearInterval');
  const close = () => undefined;
  const client = {
    acquire: () =>
      performance.now() <= endsMs ? { outcome: 'fail', code: 'busy' } : { outcome: 'ok' },
    close,
  };
  const observer = {
    state: () => (performance.now() < endsMs ? { kind: 'held', owner } : { kind: 'absent' }),
    close,
  };
  const protocol = { connect: () => client, observe: () => observer };
  const systems = { openProtocol: () => protocol } as unknown as ChaosSystems;
  const target = parseTarget('redis://unused.invalid');
  return advanceUntil(new MarkerClaim(systems, target, { recoveryMs: 60_000 }).take());
}

test('waits for the marker of a killed run to expire', async () => {
  expect(await claimAfter('20270101-120000-aaaa on ci', 15_000)).toBe(true);
});

test('gives way to a run that keeps renewing its marker', async () => {
  await expect(claimAfter('20270101-120000-aaaa on ci', 90_000)).rejects.toMatchObject({
    code: 'target-in-use',
  });
});

test('waits longer for a watchdog, also if that releases the marker during an attempt', async () => {
  expect(await claimAfter('heal on ci', 90_000)).toBe(true);
});
