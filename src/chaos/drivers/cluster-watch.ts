/** Follows the health of a cluster through a run, and remembers what it had when it was whole. */
import { amount } from '../../base/domain/amount.ts';
import type { ClusterReport } from '../model/cluster-report.ts';
import {
  problemTexts,
  type ClusterHealth,
  type HealthProblem,
  type ReplicaSet,
} from '../protocol/cluster-access.ts';
import { notApplied } from '../../base/domain/errors.ts';
import { hazardsWithout, replicaSetsOf, type AbsentServer } from '../protocol/survival.ts';
import type { ServerSource } from './server-source.ts';

export class ClusterWatch {
  readonly #source: ServerSource;
  #hiddenReplicas = 0;
  #last: ClusterHealth | undefined;
  #lastWhole: ClusterHealth | undefined;

  constructor(source: ServerSource) {
    this.#source = source;
  }

  /** @param faults those not undone. A server can seem healthy in spite of one. */
  async read(lock: string | undefined, faults: readonly HealthProblem[]): Promise<ClusterHealth> {
    const { access, target, members } = this.#source;
    const health = await access.health(target, members, lock);
    const missing = this.#hiddenReplicas - (health.hiddenReplicas ?? 0);
    const problems = [...health.problems, ...faults];
    if (missing > 0)
      problems.push({ subject: 'the primary', text: `has lost ${amount(missing, 'replica')}` });
    if (problems.every(({ isOpenSlot }) => isOpenSlot)) {
      // One that appears after a fault may be the old link of a replica that has restarted.
      if (this.#lastWhole === undefined) this.#hiddenReplicas = health.hiddenReplicas ?? 0;
      this.#lastWhole = health;
    }
    return (this.#last = { ...health, problems });
  }

  /** Undefined unless this server was a primary with asynchronous replicas when the cluster was last whole. */
  replicationOf(name: string): ReplicaSet['asynchronous'] {
    const sets = this.#lastWhole === undefined ? [] : replicaSetsOf(this.#lastWhole);
    return sets.find((set) => set.primary === name)?.asynchronous;
  }

  /**
   * An unknown hazard passes here, because the plan was refused unless the user overrode it.
   * @throws {FaultNotApplied}
   */
  requireSurvival(absent: readonly AbsentServer[]): void {
    const hazards = this.#lastWhole === undefined ? [] : hazardsWithout(this.#lastWhole, absent);
    const hazard = hazards.find(({ kind }) => kind !== 'unknown');
    if (hazard !== undefined) throw notApplied(hazard.reason, hazard.remedy);
  }

  /** Undefined if the servers were never checked. */
  report(): Pick<ClusterReport, 'servers' | 'healthy' | 'problems'> | undefined {
    const health = this.#last;
    if (health === undefined) return undefined;
    const { members } = this.#source;
    const healthy = members.filter(
      ({ name }) => !health.problems.some(({ subject }) => subject === name),
    );
    return {
      servers: members.length + this.#hiddenReplicas,
      healthy: healthy.length + Math.min(health.hiddenReplicas ?? 0, this.#hiddenReplicas),
      problems: problemTexts(health),
    };
  }
}
