/** The etcd backend for one cluster. Assembles the modules in this folder. */
import { UsageError } from '../../../base/domain/errors.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { EtcdConnection } from '../client/connection.ts';
import { selectConventions } from '../../../locks/conventions/convention-set.ts';
import { etcdConventions } from '../conventions/built-in.ts';
import { etcdColumns } from './columns.ts';
import type { Backend, BackendOptions } from '../../../locks/backend.ts';
import { flatten } from '../../../locks/streams.ts';
import { followLocks } from './follow.ts';
import { lockHistory } from './history.ts';
import { inspectLock } from './inspect.ts';
import { listLocks } from './list.ts';
import { previewRelease } from './preview.ts';
import { probeCluster } from './probe.ts';
import { releaseLock } from './release.ts';
import { sampleLease } from './sample.ts';
import type { EtcdContext } from './context.ts';
import { preflightRelease } from './preflight.ts';
import { keyRestoration } from './undo.ts';
import { readServerView } from './server-view.ts';

export interface EtcdBackend extends Backend {
  readonly connection: EtcdConnection;
  readonly target: Target;
  readonly options: BackendOptions;
}

/**
 * Connects lazily, on the first request.
 * @throws {UsageError} if the URL has a path or a TLS file is invalid
 */
export function openEtcdBackend(target: Target, options: BackendOptions): Promise<EtcdBackend> {
  if (target.path !== '') {
    throw new UsageError(`"${displayTarget(target)}" has a path`, {
      code: 'bad-target',
      hint: 'etcd URLs take no path: pass the prefix to the command, as in fencepost ls "/locks/*"',
    });
  }
  const conventions = selectConventions(etcdConventions, options);
  const connection = new EtcdConnection(target, options);
  const context: EtcdContext = { connection, conventions };
  return Promise.resolve({
    kind: 'etcd',
    columns: etcdColumns,
    cleaning: {
      can: false,
      reason: "etcd removes a waiter's key when its lease expires",
      remedy: 'to release a key without a lease, start with `fencepost show`',
    },
    display: connection.display,
    list(query, signal) {
      const tally = { read: 0, others: 0, hidden: 0, holes: [] };
      return { locks: flatten(listLocks(context, query, tally, signal)), tally };
    },
    follow: (query) => followLocks(context, query),
    inspect: (ref, signal) => inspectLock(context, ref, signal),
    probe: (signal) => probeCluster(connection, signal),
    lineage: async (signal) => [(await readServerView(connection, signal)).clusterId],
    history: (ref, signal, seen) => lockHistory(context, { ...seen?.ref, ...ref }, signal),
    sample: (seen, forMs, signal, onProgress) =>
      sampleLease(context, seen, { forMs, signal, onProgress }),
    preview: (seen, how) => previewRelease(conventions, seen, how),
    release: (seen, how, signal) => releaseLock(context, seen, how, signal),
    restoration: (saved, signal) =>
      keyRestoration(context, saved, options.requestTimeoutMs, signal),
    // If a client without a user or a certificate can read, authentication is disabled.
    preflight: (...args) =>
      target.username === undefined && target.tls === undefined
        ? Promise.resolve({ result: 'ok' } as const)
        : preflightRelease(context, ...args),
    close() {
      connection.close();
      return Promise.resolve();
    },
    connection,
    target,
    options,
  });
}
