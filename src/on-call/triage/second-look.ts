/**
 * Reads the locks that are not polled once more, in batches, at the end of the observation. That
 * shows which of them were renewed or have changed hands, at a fraction of the cost.
 */
import { expectedError } from '../../base/domain/errors.ts';
import type { Text } from '../../base/domain/text.ts';
import { everyLock, type Backend } from '../../locks/backend.ts';
import { grantOf, recordReread, recordRise, type Subject } from './observe.ts';

const batchSize = 50;

export async function lookAgain(
  subjects: readonly Subject[],
  backend: Backend,
  signal: AbortSignal,
): Promise<void> {
  if ('unsupported' in backend.follow) return;
  const follower = backend.follow({ ...everyLock, all: true });
  for (let at = 0; at < subjects.length; at += batchSize) {
    const batch = subjects.slice(at, at + batchSize);
    const notes = { absent: new Map(), unread: new Set<Text>() };
    const sentAtMs = performance.now();
    const refs = batch.map(({ lock }) => lock.ref);
    const locks = await follower.reread(refs, signal, notes).catch(expectedError);
    if (locks instanceof Error) return;
    for (const subject of batch) {
      const { name } = subject.lock.ref;
      if (notes.unread.has(name)) continue;
      const named = locks.filter((one) => one.ref.name === name);
      const now = named.find((one) => grantOf(one) === grantOf(subject.lock));
      if (now !== undefined) recordReread(subject, now, sentAtMs);
      else if (!named.some((one) => recordRise(subject, one))) subject.seemsMoved = true;
    }
  }
}
