/** Interrupts a run at every step and every write to its undo journal. */
import { describe, expect, test } from 'vitest';
import { countMoments, expectHealed } from '../../helpers/cut-short.ts';
import { useLab } from '../../helpers/servers.ts';

describe.each([
  ['redis', 'paused-holder-resumes'],
  ['etcd', 'renewals-starve'],
  ['zookeeper', 'replies-cut'],
] as const)('%s under %s', (system, scenario) => {
  const server = useLab({
    system,
    options: system === 'redis' ? { 'enable-debug-command': 'local' } : {},
  });

  test.each(['SIGKILL', 'SIGSTOP'] as const)(
    '%s of the runner at any moment leaves nothing after heal',
    async (signal) => {
      const counts = await countMoments(server, scenario);
      expect(counts.step).toBeGreaterThan(8);
      expect(counts.write).toBeGreaterThan(10);
      for (const kind of ['step', 'write'] as const) {
        for (let count = 1; count <= counts[kind]; count += 1) {
          await expectHealed(server, scenario, `${kind}:${count}`, signal);
        }
      }
    },
  );
});
