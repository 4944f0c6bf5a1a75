/** The order of the trials of one part, within a fault and across faults. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import { isReplicaWait } from '../strategies/lose-primary.ts';
import { slowStepMs, waitsOutLongLease } from '../strategies/slow-holder.ts';
import type { ProgramFacts } from '../strategies/strategy.ts';
import { isAtCommit } from './commit-order.ts';
import type { Ticket } from './trial-queue.ts';

const stages = { first: 0, firstOfFault: 1, rest: 2, last: 3 } as const;

interface OrderOptions {
  /**
   * A paused holder before each write comes first, and then one trial of each other fault.
   * Otherwise, the faults run one after the other.
   */
  readonly likeliestFirst?: boolean | undefined;
  readonly failFast: boolean;
  /** Further sets of servers are available even for a wait of a few seconds. */
  readonly overlapsShortWaits?: boolean;
}

/** A shorter wait is not worth the start of a set of servers. */
const minDelayMs = 2000;

export class TrialOrder {
  readonly #program: ProgramFacts;
  readonly #usualRankOf: (plan: TrialSpec) => number;
  readonly #likeliestFirst: boolean;
  /** A long wait starts early, to end with the other trials. But a violation can only be confirmed after it. */
  readonly #idleStage: number;
  readonly #isSlowHolderIdle: boolean;
  readonly #begun = new Set<AppFaultName>();

  constructor(
    program: ProgramFacts,
    usualRankOf: (plan: TrialSpec) => number,
    { likeliestFirst = false, failFast, overlapsShortWaits = false }: OrderOptions,
  ) {
    const { isScheduled, isUnprompted } = program.unit;
    this.#program = program;
    this.#usualRankOf = usualRankOf;
    this.#likeliestFirst = likeliestFirst || isScheduled || (failFast && isUnprompted);
    this.#idleStage = failFast ? stages.last : stages.first;
    // A wait that began beside the first trials would delay the end at their violation.
    this.#isSlowHolderIdle = overlapsShortWaits && !failFast && slowStepMs(program) >= minDelayMs;
  }

  /** Among the trials of its fault, the lowest runs first. */
  readonly rankOf = (plan: TrialSpec): number => {
    if (!this.#likeliestFirst) return this.#usualRankOf(plan);
    if (this.#isPausedWrite(plan)) return 0;
    return this.#usualRankOf(plan) + (isReplicaWait(plan.point, this.#program) ? 2 : 1);
  };

  /** Call it once for each trial, also for one with a saved result. */
  ticketFor(plan: TrialSpec, isScripted = false): Ticket {
    const { fault, pair } = plan;
    const waits = this.waitOf(plan);
    const stage = waits === 'delay' ? this.#idleStage : this.#stageOf(plan);
    this.#begun.add(fault);
    const isPair = (pair !== undefined && !isScripted) || isAtCommit(plan);
    return { fault, rank: this.rankOf(plan), stage, isPair, waits };
  }

  waitOf(plan: TrialSpec): Ticket['waits'] {
    if (plan.variant === 'real-pause') return 'pause';
    if (plan.fault === 'slow-holder' && this.#isSlowHolderIdle) return 'delay';
    return waitsOutLongLease(plan, this.#program) ? 'delay' : undefined;
  }

  #stageOf(plan: TrialSpec): number {
    if (isAtCommit(plan)) return stages.last;
    if (!this.#likeliestFirst) return stages.rest;
    if (this.#isPausedWrite(plan)) return stages.first;
    return this.#begun.has(plan.fault) ? stages.rest : stages.firstOfFault;
  }

  /** The classic bug of a lock: the holder has passed its checks, and writes after its lease has ended. */
  #isPausedWrite({ fault, point, pair }: TrialSpec): boolean {
    const isWork = point.lockEffect === undefined && !isReplicaWait(point, this.#program);
    return fault === 'pause' && pair === undefined && point.writes && isWork && !point.isCommit;
  }
}
