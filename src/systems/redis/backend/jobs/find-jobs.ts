/** Looks up the jobs of many locks, as their conventions declare. */
import pLimit from 'p-limit';
import { groupBy } from '../../../../base/domain/group-by.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import { isJobLive, type JobSearchOptions, type LockJob } from '../../../../locks/model/job.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import { sleep } from '../../../../base/domain/waiting.ts';
import { isMasked } from '../../../../locks/owner-secrets.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import type { RedisConvention } from '../../conventions/types.ts';
import { JobReader } from './job-reader.ts';
import type { JobServers } from './servers.ts';
import type { SoughtJob } from './sought-job.ts';
import { StoreSearch } from './store-search.ts';

/** A job that is on its way from one key to another has arrived after this time. */
const transitMs = 1000;
const pollMs = 400;
const storesAtOnce = 4;

export async function findJobs(
  context: JobServers & { readonly conventions: RedisConventions },
  locks: readonly LockSnapshot[],
  options: JobSearchOptions,
  signal: AbortSignal,
): Promise<readonly (LockJob | undefined)[]> {
  const conventions = new Map(context.conventions.every.map((one) => [one.id, one]));
  const sought = locks.map((lock) => jobsOf(lock, conventions.get(lock.recognition.convention)));
  await search(context, storesOf(sought.flat()), options, signal);
  return sought.map((jobs) => decisive(jobs.flatMap(({ result }) => result ?? [])));
}

function jobsOf(lock: LockSnapshot, convention: RedisConvention | undefined): SoughtJob[] {
  const { ref, holders, lease, recognition, heldThrough } = lock;
  if (convention?.job?.scopeOf(ref.name) === undefined || recognition.mismatch === true) return [];
  const shared = { name: ref.name, hasTtl: lease.kind === 'ttl', nowMs: Date.now(), heldThrough };
  const isPartial = holders.kind !== 'known' && ref.holder === undefined;
  return (valueOf(holders) ?? [])
    .filter(({ owner }) => (ref.holder ?? owner) === owner)
    .map(({ owner }) => ({
      holder: { ...shared, owner },
      convention,
      facts: {},
      gap: isPartial || isMasked(owner) ? { reason: 'its ID was not read in full' } : undefined,
    }));
}

function storesOf(jobs: readonly SoughtJob[]): readonly StoreSearch[] {
  return [...groupBy(jobs, ({ convention }) => convention.job)].flatMap(([declaration, all]) =>
    [...groupBy(all, ({ holder }) => declaration.scopeOf(holder.name)).values()].flatMap((own) =>
      own[0] ? new StoreSearch(declaration, declaration.storeOf(own[0].holder.name), own) : [],
    ),
  );
}

async function search(
  servers: JobServers,
  stores: readonly StoreSearch[],
  { maxWaitMs, onWait, isRecheck }: JobSearchOptions,
  signal: AbortSignal,
): Promise<void> {
  const open = (): readonly StoreSearch[] => stores.filter(({ isOpen }) => isOpen);
  const each = async (
    step: (store: StoreSearch, reader: JobReader) => Promise<void>,
  ): Promise<void> => {
    const reader = new JobReader(servers, signal);
    await pLimit(storesAtOnce).map(open(), (store) =>
      step(store, reader).catch((error: unknown) => {
        store.fail(error);
      }),
    );
  };
  if (isRecheck === true) return each((store, reader) => store.onlyPass(reader));
  await each((store, reader) => store.firstPass(reader));
  const startedAtMs = performance.now();
  const poll = async (pauseMs: number): Promise<void> => {
    await sleep(pauseMs, signal);
    await each((store, reader) => store.poll(reader));
  };
  const waits = (): boolean =>
    performance.now() - startedAtMs < maxWaitMs && open().some(({ needsTime }) => needsTime);
  if (open().length > 0) await poll(transitMs);
  if (waits()) onWait?.();
  while (waits()) await poll(pollMs);
  await each((store, reader) => store.secondPass(reader));
}

/** Of several holders, one live job explains the lock, and one unknown job leaves it open. */
function decisive(jobs: readonly LockJob[]): LockJob | undefined {
  return jobs.find(isJobLive) ?? jobs.find(({ state }) => state === 'unknown') ?? jobs[0];
}
