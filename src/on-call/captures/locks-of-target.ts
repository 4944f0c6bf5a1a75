/** Selects the captured locks that belong to a connected target. */
import { GuardRefused, UsageError } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import { isSameCluster } from '../../locks/model/cluster-id.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import type { Capture } from './read-capture.ts';

/** Bounds memory: a bulk release keeps a plan for every lock. */
const maxLocks = 10_000;

/** @throws {GuardRefused} `other-target` @throws {UsageError} `capture-too-large` */
export async function locksOfTarget(
  { header, locks }: Capture,
  display: string,
  clusterId: string | undefined,
): Promise<readonly LockSnapshot[]> {
  const match = header.targets.find((target) => {
    const capturedId = valueOf(target.clusterId);
    if (capturedId === undefined || clusterId === undefined) return target.display === display;
    return isSameCluster(capturedId, clusterId) && pathOf(target.display) === pathOf(display);
  });
  if (match === undefined) {
    const sources = header.targets.map((target) => target.display).join(', ');
    throw new GuardRefused(
      `the capture was saved from ${sources}, but ${display} is a different server or database`,
      {
        code: 'other-target',
        hint: 'check --target; after a restart or failover, save a new capture',
      },
    );
  }
  const selected: LockSnapshot[] = [];
  for await (const { target, lock } of locks) {
    if (target === match && lock.state !== 'free') selected.push(lock);
    if (selected.length <= maxLocks) continue;
    throw new UsageError(`the capture has more than ${maxLocks} locks`, {
      code: 'capture-too-large',
      hint: 'save smaller captures with `fencepost ls PATTERN --save FILE`',
    });
  }
  return selected;
}

/** The databases of one server share its identity. Database 0 is the default. */
function pathOf(display: string): string {
  return (/:\/\/[^/?]*([^?]*)/.exec(display)?.[1] ?? '').replace(/\/0?$/, '');
}
