/** Contract for server probes and connection failures. */
import { getEventListeners, setMaxListeners } from 'node:events';
import { describe, expect, test } from 'vitest';
import type { Backend } from '../../../../src/locks/backend.ts';
import { FencepostError } from '../../../../src/base/domain/errors.ts';
import { valueOf } from '../../../../src/base/domain/known.ts';
import { deadPort, silentServer } from '../../../helpers/tcp.ts';
import { until } from '../../../helpers/until.ts';
import { collect, everyLock, forever, type World } from './subject.ts';

/** A backend that keeps retrying, or waits without a deadline, exceeds this test timeout. */
const timeout = 10_000;

export function describeConnecting(world: World): void {
  describe('the target', () => {
    test('a probe reports the version, writability, health and clock offset', async () => {
      const probe = await world.backend.probe(forever);
      expect(valueOf(probe.version)).toMatch(/\d+\.\d+/);
      expect(probe.writable).toEqual({ can: true });
      expect(valueOf(probe.healthy)).toEqual(
        world.facts.health === 'unknown' ? undefined : { can: true },
      );
      expect(Math.abs(valueOf(probe.clockOffsetMs) ?? 0)).toBeLessThan(5_000);
    });

    test('a closed port is reported as unreachable', { timeout }, async () => {
      await unreachable(await world.subject.openAt(deadPort));
    });

    test(
      'a server that accepts and never answers is reported as unreachable',
      { timeout },
      async () => {
        const silent = await silentServer();
        try {
          await unreachable(await world.subject.openAt(silent.port));
        } finally {
          await silent.stop();
        }
      },
    );

    test('completed requests remove their abort listeners', async () => {
      const { signal } = new AbortController();
      // Allow many concurrent requests, as the CLI does.
      setMaxListeners(0, signal);
      const { ref } = await world.seeder.take(world.fresh(), 'w1', 60_000);
      await world.backend.probe(signal);
      await collect(world.backend.list(everyLock, signal).locks);
      const lock = await world.look(ref);
      await world.backend.inspect(ref, signal);
      await collect(world.backend.history(ref, signal).records);
      await world.backend.sample(lock, 100, signal);
      await until('nobody listens', () => getEventListeners(signal, 'abort').length === 0);
    });

    test('close is idempotent, and a closed adapter rejects requests', async () => {
      const closing = await world.subject.open();
      await closing.probe(forever);
      await closing.close();
      await closing.close();
      await expect(closing.probe(forever)).rejects.toBeInstanceOf(FencepostError);
    });
  });
}

async function unreachable(backend: Backend): Promise<void> {
  try {
    await expect(collect(backend.list(everyLock, forever).locks)).rejects.toMatchObject({
      code: 'target-unreachable',
      exitCode: 4,
    });
  } finally {
    await backend.close();
  }
}
