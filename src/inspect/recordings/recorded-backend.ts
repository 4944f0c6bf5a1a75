/** Wraps a backend, so that each lock that it reads carries what a recording knows about it. */
import { expectedError } from '../../domain/errors.ts';
import type { LockSnapshot } from '../../domain/lock/lock.ts';
import type { Text } from '../../domain/text.ts';
import type { Backend } from '../../locks/backend.ts';
import { identifyCluster } from '../../locks/lineage.ts';
import { forcedReleases } from './summary/forced-releases.ts';
import { loadSummaries, type RecordingSource } from './summary/load-summaries.ts';
import { SummaryIndex } from './summary/summary-index.ts';

/** A command that observes a lock, or waits for an answer, reads the summary again. */
const reloadMs = 1000;

type LoadedIndex = Promise<SummaryIndex | undefined>;

export function withRecording(
  backend: Backend,
  source: RecordingSource,
  releaseLog: string,
): Backend {
  let index: LoadedIndex | undefined;
  let expiresMs = Infinity;
  const current = (name: Text | undefined, signal: AbortSignal): LoadedIndex => {
    if (index !== undefined && performance.now() < expiresMs) return index;
    expiresMs = Infinity;
    index = load(name, signal);
    return index;
  };
  const load = async (name: Text | undefined, signal: AbortSignal): LoadedIndex => {
    const cluster = await identifyCluster(backend, signal).catch(expectedError);
    if (cluster instanceof Error) {
      source.warn('is not used: the cluster could not be identified', false);
      return undefined;
    }
    const summaries = await loadSummaries(source, cluster, name);
    if (summaries.length === 0) return undefined;
    if (summaries.some(({ maxAgeMs }) => maxAgeMs > 0)) expiresMs = performance.now() + reloadMs;
    return new SummaryIndex(summaries, await forcedReleases(releaseLog));
  };
  return overriding(backend, {
    list(query, signal) {
      const { locks, tally } = backend.list(query, signal);
      return { locks: described(locks, () => current(undefined, signal)), tally };
    },
    async inspect(ref, signal) {
      const summaries = await current(ref.name, signal);
      const fromMs = Date.now();
      const lock = await backend.inspect(ref, signal);
      // A backend may recognize its result by the identity of the object.
      return lock && Object.assign(lock, summaries?.describe(lock, { fromMs, toMs: Date.now() }));
    },
  });
}

async function* described(
  locks: AsyncIterable<LockSnapshot>,
  loadIndex: () => LoadedIndex,
): AsyncGenerator<LockSnapshot> {
  // The summary comes first, so that it is never newer than a reading.
  const summaries = await loadIndex();
  const fromMs = Date.now();
  for await (const lock of locks)
    yield { ...lock, ...summaries?.describe(lock, { fromMs, toMs: Date.now() }) };
}

/** Some backends are classes with private fields, which a spread does not copy. */
function overriding(backend: Backend, methods: Partial<Backend>): Backend {
  return new Proxy(backend, {
    get(_, key): unknown {
      const value: unknown = Reflect.get(Object.hasOwn(methods, key) ? methods : backend, key);
      return typeof value === 'function' ? value.bind(backend) : value;
    },
  });
}
