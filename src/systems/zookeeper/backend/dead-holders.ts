/** Gives a listing the verdict that `show` has on holders whose session is not connected. */
import { diagnoseHolder } from '../../../locks/model/diagnosis.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { readAllConnections } from './coverage.ts';
import { inspectLock, type InspectContext } from './inspect.ts';
import type { Connections } from './snapshot.ts';

/** Each inspection queries every member. Further locks stay undecided. */
const maxInspected = 100;

export async function* withDeadHolders(
  context: InspectContext,
  locks: AsyncIterable<LockSnapshot>,
): AsyncGenerator<LockSnapshot> {
  let connections: Connections | undefined;
  let inspected = 0;
  const isDisconnected = async ({ lease }: LockSnapshot): Promise<boolean> => {
    if (lease.kind !== 'session') return false;
    connections ??= await readAllConnections(context);
    return connections.kind === 'known' && !connections.value.has(BigInt(lease.sessionId));
  };
  for await (const lock of locks) {
    // The session may be newer than the list of connections, so only an inspection is evidence.
    const isSuspect = (await isDisconnected(lock)) && inspected++ < maxInspected;
    const now = isSuspect ? (await inspectLock(context, lock.ref))?.lock : undefined;
    yield now !== undefined && now.identity?.expect === lock.identity?.expect
      ? diagnoseHolder(lock, now.evidence, undefined)
      : lock;
  }
}
