/** Keeps track of which cluster answers at a watched address. */
import { expectedError } from '../../base/domain/errors.ts';
import type { Backend } from '../../locks/backend.ts';
import { identifyCluster, type ClusterIdentity } from '../../locks/lineage.ts';
import type { Observation } from './observation.ts';

/** IDs can change without an outage, as when Redis gets its first replica. A probe costs more. */
const everyMs = { lineage: 5000, probe: 60_000, unidentified: 1000 };

export class LineageCheck {
  readonly #backend: Backend;
  #cluster: ClusterIdentity | undefined;
  #checkedMs = -Infinity;

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /** Undefined if the cluster has not been identified since the last gap. */
  async after(poll: Observation, signal: AbortSignal): Promise<ClusterIdentity | undefined> {
    if (poll.gap !== undefined) this.#cluster = undefined;
    if (poll.endedMs - this.#checkedMs < this.#intervalMs()) return this.#cluster;
    const found = await identifyCluster(this.#backend, signal).catch(expectedError);
    this.#checkedMs = performance.now();
    if (!(found instanceof Error)) this.#cluster = found;
    return this.#cluster;
  }

  #intervalMs(): number {
    if (this.#cluster === undefined) return everyMs.unidentified;
    return this.#backend.lineage === undefined ? everyMs.probe : everyMs.lineage;
  }
}
