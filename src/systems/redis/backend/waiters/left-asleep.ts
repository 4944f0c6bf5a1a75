/** After a release: finds the subscribers that sleep on although the lock is free. */
import { amount } from '../../../../base/domain/amount.ts';
import { known, valueOf, type Known } from '../../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import { shortened } from '../../../../base/domain/text.ts';
import { sleep } from '../../../../base/domain/waiting.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import { findSleepers, storedLock, type Sleepers, type WaiterContext } from './sleepers.ts';

/** A waiter that has been woken needs a moment to take the lock. */
const wakeUpMs = 250;

/** See `Backend.remainingBlocker`. */
export async function waitersLeftAsleep(
  context: WaiterContext,
  released: LockSnapshot,
): Promise<Known<string | undefined>> {
  const { sender, conventions, signal } = context;
  const lock = storedLock(released, conventions);
  const look = async (): Promise<Known<string | undefined>> => {
    // The release has pushed to the lock's list, so a client that is still blocked waits for another.
    const [sleepers] = await findSleepers(context, [lock], []);
    const sentence = sleepers && sleepersSentence(sleepers);
    if (sentence === undefined) return sleepers?.problem ?? known(undefined);
    const [type] = await sender.sendAll([['TYPE', textToBuffer(lock.key)]], { signal });
    return known(String(type) === 'none' ? sentence : undefined);
  };
  const first = await look();
  if (valueOf(first) === undefined) return first;
  await sleep(wakeUpMs, signal);
  return look();
}

const remedy = 'if the work does not resume, restart the waiting processes';

function sleepersSentence({ channels, subscribers, uncounted }: Sleepers): string | undefined {
  if (subscribers === 0) return undefined;
  return `${uncounted ? 'at least ' : ''}${amount(subscribers, 'client')} still subscribed to ${shortened(channels.join(', '), 300)}; ${remedy}`;
}
