/** Interrupts a run after a step or a write to its undo journal, and heals it. */
import { beforeAll, expect, test } from 'vitest';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { countMoments, expectHealed } from '../../helpers/cut-short.ts';
import { redisDo } from '../../helpers/redis.ts';
import { useLab } from '../../helpers/servers.ts';
import { repetitions } from './repetitions.ts';

/** Returns up to `wanted` numbers from 1 to `count`, evenly spaced. `phase` is from 0 to 1. */
function spread(count: number, wanted: number, phase: number): readonly number[] {
  const size = Math.min(count, wanted);
  return Array.from({ length: size }, (_, at) => 1 + Math.floor(((at + phase) * count) / size));
}

for (const [system, scenario] of [
  ['redis', 'paused-holder-resumes'],
  ['etcd', 'renewals-starve'],
  ['zookeeper', 'replies-cut'],
] as const) {
  describeConcurrently(`${scenario} on ${system}`, () => {
    const options = system === 'redis' ? { 'enable-debug-command': 'local' } : {};
    const server = useLab({ system, options });
    // Twenty repetitions cover every moment.
    const wanted = repetitions * (system === 'redis' ? 3 : 2);
    let counts = { step: 0, write: 0 };

    beforeAll(async () => {
      if (system === 'redis') {
        const keys = ['fencepost-run', 'expire-order/o-42'].map((key) => ['SET', key, 'of others']);
        expect(await redisDo(server, ...keys)).toEqual(['+OK', '+OK']);
      }
      counts = await countMoments(server, scenario);
      expect(counts.step).toBeGreaterThan(8);
      expect(counts.write).toBeGreaterThan(10);
    });

    test.each([
      ['SIGKILL', 'write', 0],
      ['SIGKILL', 'step', 0.6],
      ['SIGSTOP', 'write', 0.6],
      ['SIGSTOP', 'step', 0.3],
    ] as const)('%s after a %s leaves nothing after heal', async (signal, kind, phase) => {
      for (const count of spread(counts[kind], wanted, phase)) {
        await expectHealed(server, scenario, `${kind}:${count}`, signal);
      }
    });
  });
}
