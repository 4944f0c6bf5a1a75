/** Wraps a backend, so that each lock that it reads carries what a recording knows about it. */
import { expectedError } from '../../base/domain/errors.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Backend } from '../../locks/backend.ts';
import { identifyCluster } from '../../locks/lineage.ts';
import { forcedReleases } from './summary/forced-releases.ts';
import { loadSummaries, type RecordingSource } from './summary/load-summaries.ts';
import { SummaryIndex } from './summary/summary-index.ts';

/** A command that observes a lock, or waits for an answer, reads the summary again. */
const reloadMs = 1000;
/** How often to ask again for the identity of a cluster that has just answered a read. */
const retries = 2;

/** An error means that the cluster could not be identified. */
type Loaded = SummaryIndex | Error | undefined;

export function withRecording(
  backend: Backend,
  source: RecordingSource,
  releaseLog: string,
): Backend {
  const index = new CurrentIndex(backend, source, releaseLog);
  return overriding(backend, {
    list(query, signal) {
      const { locks, tally } = backend.list(query, signal);
      return { locks: described(locks, index, signal), tally };
    },
    async inspect(ref, signal) {
      const loaded = await index.get(ref.name, signal);
      const fromMs = Date.now();
      const lock = await backend.inspect(ref, signal);
      if (lock === undefined) return undefined;
      const read = { fromMs, toMs: Date.now() };
      const summaries = loaded instanceof Error ? await index.retry(ref.name, signal) : loaded;
      // A backend may recognize its result by the identity of the object.
      return Object.assign(lock, summaries?.describe(lock, read));
    },
  });
}

async function* described(
  locks: AsyncIterable<LockSnapshot>,
  index: CurrentIndex,
  signal: AbortSignal,
): AsyncGenerator<LockSnapshot> {
  // The summary comes first, so that it is not newer than a reading.
  let loaded = await index.get(undefined, signal);
  const fromMs = Date.now();
  for await (const lock of locks) {
    if (loaded instanceof Error) loaded = await index.retry(undefined, signal);
    yield { ...lock, ...loaded?.describe(lock, { fromMs, toMs: Date.now() }) };
  }
}

class CurrentIndex {
  readonly #backend: Backend;
  readonly #source: RecordingSource;
  readonly #releaseLog: string;
  #loading: Promise<Loaded> | undefined;
  #expiresMs = Infinity;

  constructor(backend: Backend, source: RecordingSource, releaseLog: string) {
    this.#backend = backend;
    this.#source = source;
    this.#releaseLog = releaseLog;
  }

  get(name: Text | undefined, signal: AbortSignal): Promise<Loaded> {
    if (this.#loading !== undefined && performance.now() < this.#expiresMs) return this.#loading;
    this.#expiresMs = Infinity;
    this.#loading = this.#load(name, signal);
    return this.#loading;
  }

  /** Call it only after a read has succeeded, so that an outage is not waited for several times. */
  async retry(name: Text | undefined, signal: AbortSignal): Promise<SummaryIndex | undefined> {
    for (let attempt = 1; ; attempt += 1) {
      const loaded = await this.get(name, signal);
      if (!(loaded instanceof Error)) return loaded;
      if (attempt < retries) continue;
      const problem = `is not used: the cluster could not be identified: ${loaded.message}`;
      this.#source.warn(problem, false);
      return undefined;
    }
  }

  async #load(name: Text | undefined, signal: AbortSignal): Promise<Loaded> {
    const cluster = await identifyCluster(this.#backend, signal).catch(expectedError);
    if (cluster instanceof Error) {
      this.#expiresMs = -Infinity;
      return cluster;
    }
    const summaries = await loadSummaries(this.#source, cluster, name);
    if (summaries.length === 0) return undefined;
    if (summaries.some(({ maxAgeMs }) => maxAgeMs > 0))
      this.#expiresMs = performance.now() + reloadMs;
    return new SummaryIndex(summaries, await forcedReleases(this.#releaseLog));
  }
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
