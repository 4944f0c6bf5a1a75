/** Finds the semaphores that are bare numbers. Only the subscribers of its channel tell one from data. */
import { globMatcher } from '../../../../base/domain/glob.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import type { LockQuery } from '../../../../locks/backend.ts';
import type { LockRef, LockSnapshot } from '../../../../locks/model/lock.ts';
import { tolerated } from '../../client/errors.ts';
import { redissonSemaphore, semaphoreOfChannel } from '../../conventions/redisson-counters.ts';
import { activeChannels } from './channels.ts';
import type { WaiterContext } from './sleepers.ts';

type Inspect = (ref: LockRef) => Promise<LockSnapshot | undefined>;

/** Each takes an inspection. */
const maxCounters = 20;

/** Adds them to a listing for `ls --stuck`, in place of any weaker match of the same key. */
export async function* withAwaitedCounters(
  pages: AsyncIterable<readonly LockSnapshot[]>,
  query: LockQuery,
  open: () => Promise<WaiterContext>,
  inspect: Inspect,
): AsyncGenerator<readonly LockSnapshot[]> {
  const isWanted = query.withMarkers === true && query.conventions === undefined;
  const counters = isWanted ? await findCounters(await open(), query, inspect) : [];
  if (counters.length > 0) yield counters;
  const names = new Set(counters.map(({ ref }) => ref.name));
  for await (const page of pages)
    yield names.size === 0 ? page : page.filter(({ ref }) => !names.has(ref.name));
}

async function findCounters(
  { servers, signal }: WaiterContext,
  query: LockQuery,
  inspect: Inspect,
): Promise<readonly LockSnapshot[]> {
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
  return counters;
}
