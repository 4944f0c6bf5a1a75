/** ZooKeeper's only lock history is the current contenders and a count of child changes. */
import type { LockHistory } from '../../../locks/backend.ts';
import type { FenceRecord } from '../../../locks/model/fence.ts';
import { known, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import type { LockDetail } from '../../../locks/model/lock.ts';
import { stringToText } from '../../../base/domain/text.ts';
import type { InspectedLock } from './inspect.ts';
import { fenceOf } from './snapshot.ts';

/** Lists the current holders, then the waiters. */
export function presentContenders(inspect: () => Promise<InspectedLock | undefined>): LockHistory {
  let past = '';
  const records = async function* (): AsyncGenerator<FenceRecord> {
    const seen = await inspect();
    if (seen === undefined) return;
    past = pastWords(seen.lock);
    yield* contendersOf(seen);
  };
  return {
    records: records(),
    completeness: (): Known<string> =>
      unknown(
        `ZooKeeper stores no past holders: only the current holder and waiters are known${past}`,
      ),
  };
}

/** Creations and deletions of children are counted together in the parent's cversion. */
function pastWords({ facts }: LockDetail): string {
  const changes = facts['parentCversion'];
  return changes === undefined ? '' : `; child nodes created or deleted so far: ${changes}`;
}

function* contendersOf({ lock, record }: InspectedLock): Generator<FenceRecord> {
  for (const holder of valueOf(lock.holders) ?? []) {
    yield {
      fence: fenceOf(holder, lock.fence, record),
      owner: known(holder.owner),
      ...(holder.record === undefined ? {} : { record: holder.record }),
      grantedAt: unknown('ZooKeeper does not record when a waiter became the holder'),
      ended: { how: 'holding' },
      source: 'current queue',
    };
  }
  if (lock.waiters.kind !== 'exact') return;
  for (const waiter of lock.waiters.list) {
    yield {
      fence: { kind: 'unknown', reason: 'this client is still waiting for the lock' },
      owner: known(waiter.owner ?? waiter.record ?? stringToText('')),
      ...(waiter.record === undefined ? {} : { record: waiter.record }),
      grantedAt: unknown('still waiting'),
      ended: { how: 'waiting' },
      source: 'current queue',
    };
  }
}
