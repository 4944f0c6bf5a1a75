/** Go's mutex and election wait for every older key under their prefix, even for application data. */
import { warning } from '../../../locks/model/diagnosis.ts';
import { blockingKeyNote } from '../../../locks/model/effect.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import { firstInQueue } from '../conventions/queue.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';
import type { Recognized } from './recognize.ts';

/** The code of the note for a key that is between the holder and the first waiter. */
export const keyBeforeWaitersNote = 'key-before-waiters';

export interface OtherKeyFinding {
  /** No contender holds the lock. */
  readonly blocksAll: boolean;
  readonly note: LockNote;
}

/** The key that holds the lock: the oldest contender, unless it waits for another key. */
export function holderOf(
  record: EtcdRecord,
  recognized: Recognized | undefined,
): EtcdKey | undefined {
  return otherKeyFinding(record, recognized)?.blocksAll ? undefined : firstInQueue(record.keys);
}

export function otherKeyFinding(
  { keys, otherKey }: EtcdRecord,
  recognized: Recognized | undefined,
): OtherKeyFinding | undefined {
  if (otherKey === undefined || recognized?.convention.layout !== 'prefix') return undefined;
  const ahead = keys.filter(
    ({ createRevision }) => createRevision <= otherKey.createRevision,
  ).length;
  if (ahead > 1) return undefined;
  const isCertain =
    recognized.convention.waitsForPrefix === true && recognized.confidence === 'high';
  const clients = isCertain ? 'clients' : "clients of etcd's Go mutex";
  const subject = `the key ${otherKey.key} is under this lock's prefix`;
  if (ahead === 1) {
    const text = `${subject}, so after the holder, ${clients} wait until it is deleted`;
    return { blocksAll: false, note: { code: keyBeforeWaitersNote, severity: 'info', text } };
  }
  const text = `${subject} and is older than every contender, so ${clients} wait until it is deleted`;
  return { blocksAll: isCertain, note: warning(blockingKeyNote, text) };
}
