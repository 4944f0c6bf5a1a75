/** The order of the trials of one part, within a fault and across faults. */
import type { AppFaultName } from '../../domain/run/app-faults.ts';
import type { TrialSpec } from '../../domain/run/app-report.ts';
import { isReplicaWait } from '../strategies/lose-primary.ts';
import type { Ticket } from './trial-queue.ts';

const stages = { pausedWrite: 0, firstOfFault: 1, rest: 2 } as const;

export class TrialOrder {
  readonly #usualRankOf: (plan: TrialSpec) => number;
  readonly #likeliestFirst: boolean;
  readonly #begun = new Set<AppFaultName>();

  /**
   * @param likeliestFirst a paused holder before each write comes first, and then one trial of each
   * other fault. Otherwise, the faults run one after the other.
   */
  constructor(usualRankOf: (plan: TrialSpec) => number, likeliestFirst: boolean) {
    this.#usualRankOf = usualRankOf;
    this.#likeliestFirst = likeliestFirst;
  }

  /** Among the trials of its fault, the lowest runs first. */
  readonly rankOf = (plan: TrialSpec): number => {
    if (!this.#likeliestFirst) return this.#usualRankOf(plan);
    return isPausedWrite(plan) ? 0 : this.#usualRankOf(plan) + (isReplicaWait(plan.point) ? 2 : 1);
  };

  /** Call it once for each trial, also for one with a saved result. */
  ticketFor(plan: TrialSpec): Ticket {
    const { fault, pair } = plan;
    const stage = this.#stageOf(plan);
    this.#begun.add(fault);
    return { fault, rank: this.rankOf(plan), stage, isPair: pair !== undefined };
  }

  #stageOf(plan: TrialSpec): number {
    if (!this.#likeliestFirst) return stages.rest;
    if (isPausedWrite(plan)) return stages.pausedWrite;
    return this.#begun.has(plan.fault) ? stages.rest : stages.firstOfFault;
  }
}

/** The classic bug of a lock: the holder has passed its checks, and writes after its lease has ended. */
function isPausedWrite({ fault, point, pair }: TrialSpec): boolean {
  const isWork = point.lockEffect === undefined && !isReplicaWait(point);
  return fault === 'pause' && pair === undefined && point.writes && isWork;
}
