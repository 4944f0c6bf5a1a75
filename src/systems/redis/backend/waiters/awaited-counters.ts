/** Finds the semaphores that are bare numbers. Only the subscribers of its channel tell one from data. */
import { globMatcher } from '../../../../base/domain/glob.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import type { LockQuery } from '../../../../locks/backend.ts';
import type { LockRef, LockSnapshot } from '../../../../locks/model/lock.ts';
import { tolerated } from '../../client/errors.ts';
import { redissonSemaphore, semaphoreOfChannel } from '../../conventions/redisson-counters.ts';
import { activeChannels } from './channels.ts';
import type { WaiterContext } from './sleepers.ts';

/** Each takes an inspection. */
const maxCounters = 20;

/** Adds them to a listing for `ls --stuck`, in place of any weaker match of the same key. */
export async function* withAwaitedCounters(
  pages: AsyncIterable<readonly LockSnapshot[]>,
  query: LockQuery,
  open: () => Promise<WaiterContext>,
  inspect: (ref: LockRef) => Promise<LockSnapshot | undefined>,
): AsyncGenerator<readonly LockSnapshot[]> {
  if (query.withMarkers !== true || query.conventions?.includes(redissonSemaphore.id) === false)
    return yield* pages;
  const { servers, signal } = await open();
  const channels = await Promise.all(servers.map((one) => activeChannels(one, { signal })));
  const names = new Set(
    channels
      .flatMap((one) => valueOf(one) ?? [])
      .flatMap((channel) => semaphoreOfChannel(channel) ?? [])
      .filter(globMatcher([query.pattern ?? '*'], 'exact')),
  );
  const counters: LockSnapshot[] = [];
  for (const name of [...names].slice(0, maxCounters)) {
    const lock = await inspect({ name }).catch(tolerated);
    if (!(lock instanceof Error) && lock?.recognition.convention === redissonSemaphore.id)
      counters.push(lock);
  }
  if (counters.length === 0) return yield* pages;
  yield counters;
  for await (const page of pages)
    yield page.filter(({ ref }) => !counters.some((one) => one.ref.name === ref.name));
}
