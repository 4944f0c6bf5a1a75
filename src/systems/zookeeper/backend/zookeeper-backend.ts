/** The ZooKeeper backend, which reaches an ensemble through any of its members. */
import { Interrupted } from '../../../base/domain/errors.ts';
import { selectConventions } from '../../../locks/conventions/convention-set.ts';
import { zookeeperConventions } from '../conventions/built-in.ts';
import type { LockRef, LockSnapshot } from '../../../locks/model/lock.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { untilAborted } from '../../../base/domain/waiting.ts';
import { zookeeperColumns } from './columns.ts';
import type { Backend, BackendOptions, ListTally, LockQuery } from '../../../locks/backend.ts';
import { LazySession, memberTimeoutMs } from './connection.ts';
import { readAllWatches } from './coverage.ts';
import type { ServerWatches } from './siblings.ts';
import { withDeadHolders } from './dead-holders.ts';
import { requireUsefulLogin } from './digest-login.ts';
import { followLocks } from './follow.ts';
import { presentContenders } from './history.ts';
import { inspectionOf, inspectLock, type InspectedLock, type InspectContext } from './inspect.ts';
import { listLocks } from './list.ts';
import { findPollers } from './pollers.ts';
import { previewRelease } from './preview.ts';
import { probeEnsemble } from './probe.ts';
import { rateLimiter } from './rate.ts';
import { releaseNode } from './release.ts';
import { sampleSession } from './sample.ts';
import { preflightRelease } from './preflight.ts';
import { readLineage } from './fingerprint.ts';

export interface ZooKeeperBackend extends Backend {
  context(signal: AbortSignal): Promise<InspectContext>;
}

const cleaning: Backend['cleaning'] = {
  can: false,
  reason:
    "ZooKeeper leaves no expired entries, because it removes a waiter's node when its session ends",
  remedy: 'to release a persistent node, start with `fencepost show`',
};

/** Creates the backend. It connects on the first request. */
export function openZooKeeperBackend(
  target: Target,
  options: BackendOptions,
): Promise<ZooKeeperBackend> {
  const connection = new LazySession(target, options);
  const conventions = selectConventions(zookeeperConventions, options);
  const context = async (signal: AbortSignal): Promise<InspectContext> => {
    if (signal.aborted) throw new Interrupted({ definite: true });
    const served = await untilAborted(connection.served(), signal);
    return { ...served, target, conventions, timeoutMs: memberTimeoutMs };
  };
  const inspect = async (ref: LockRef, signal: AbortSignal): Promise<InspectedLock | undefined> =>
    untilAborted(inspectLock(await context(signal), ref), signal);
  return Promise.resolve({
    kind: 'zookeeper',
    columns: zookeeperColumns,
    cleaning,
    display: displayTarget(target),
    probe: async (signal) =>
      untilAborted(probeEnsemble(target, await context(signal), memberTimeoutMs), signal),
    lineage: async (signal) =>
      untilAborted(readLineage((await context(signal)).session, target.path), signal),
    list(query, signal) {
      const tally: ListTally = { read: 0, others: 0, hidden: 0, holes: [] };
      return { locks: listing(() => context(signal), query, tally, signal), tally };
    },
    checkLogin: async (signal) => requireUsefulLogin(await context(signal), signal),
    follow: (query) =>
      followLocks(
        {
          target,
          conventions,
          requestTimeoutMs: options.requestTimeoutMs,
          context: async (signal) => {
            const { session, server } = await context(signal);
            return { session, server, conventions, admit: () => Promise.resolve() };
          },
        },
        query,
      ),
    inspect: async (ref, signal) => (await inspect(ref, signal))?.lock,
    history: (ref, signal, seen) =>
      presentContenders(async () => (seen && inspectionOf(seen)) ?? inspect(ref, signal)),
    sample: async (seen, forMs, signal, onProgress) =>
      sampleSession(await context(signal), seen, { forMs, signal, onProgress }),
    findWaiters: async (locks, forMs, signal) =>
      untilAborted(findPollers((await context(signal)).session, locks, forMs, signal), signal),
    preview: (seen, how) => previewRelease(conventions, seen, how),
    preflight: async (seen, _how, signal) =>
      untilAborted(preflightRelease(await context(signal), seen), signal),
    release: (seen, how, signal) =>
      releaseNode({ open: () => connection.session(), conventions }, seen, how, signal),
    context,
    close: () => connection.close(),
  });
}

async function* listing(
  open: () => Promise<InspectContext>,
  query: LockQuery,
  tally: ListTally,
  signal: AbortSignal,
): AsyncGenerator<LockSnapshot> {
  const context = await open();
  const admit = rateLimiter(query.ratePerSecond, signal);
  if (query.withDeadHolders !== true) {
    yield* listLocks({ ...context, admit }, query, tally, signal);
    return;
  }
  let watches: Promise<ServerWatches> | undefined;
  const readWatches = (): Promise<ServerWatches> => (watches ??= readAllWatches(context));
  const locks = listLocks({ ...context, admit, readWatches }, query, tally, signal);
  yield* withDeadHolders(context, locks);
}
