/** Finds the truth about a job by running every ordering of a pause and a takeover. It uses nothing from `src/`. */
import type { Job } from './job.ts';
import { comparedData, ModelInstance, type SentRequest } from './model-instance.ts';
import { ModelServers } from './model-servers.ts';

export const situations = ['pause', 'lose-replica', 'lose-primary'] as const;
export type Situation = (typeof situations)[number];

export const serialName = 'same-as-serial';

/** Everything with a TTL has lapsed after it. */
export const longPauseMs = 120_000;

/** A stops, and loses its lease. B takes over, and stops or ends. A finishes, and then B. */
export interface Ordering {
  /** The requests that A sends under its lock before it stops. */
  readonly sentByA: number;
  /** Likewise for B. With its release, it has run to its end. */
  readonly sentByB: number;
  readonly pauseMs: number;
}

export interface Outcome extends Ordering {
  readonly violated: readonly string[];
  /** All that each instance has sent under its lock, in its first run. */
  readonly requests: Readonly<Record<'A' | 'B', readonly SentRequest[]>>;
  readonly hadSecondRun: boolean;
}

export class Model {
  readonly invariants: readonly string[];
  /** What a run sends under its lock if it is alone. */
  readonly usualRequests: readonly SentRequest[];
  readonly #job: Job;
  /** After no run, one run and two runs. */
  readonly #serialData: readonly string[];

  constructor(job: Job) {
    this.#job = job;
    this.invariants = [serialName, ...job.invariants.map(({ name }) => name)];
    const servers = new ModelServers(job.tables);
    this.usualRequests = new ModelInstance(job, servers).send().sent;
    const afterOne = servers.tables;
    new ModelInstance(job, servers).send();
    this.#serialData = [job.tables, afterOne, servers.tables].map((tables) =>
      comparedData(tables, job.ignored),
    );
  }

  everyOutcome(situation: Situation): readonly Outcome[] {
    const outcomes: Outcome[] = [];
    for (const pauseMs of [0, longPauseMs]) {
      for (const sentByA of this.usualRequests.keys()) {
        const single = this.run(situation, { sentByA, sentByB: Infinity, pauseMs });
        for (let sentByB = 0; sentByB <= single.requests.B.length; sentByB += 1)
          outcomes.push(this.run(situation, { sentByA, sentByB, pauseMs }));
      }
    }
    return outcomes;
  }

  /** The loss of a replica changes no data. */
  run(situation: Situation, ordering: Ordering): Outcome {
    const servers = new ModelServers(this.#job.tables);
    const A = new ModelInstance(this.#job, servers).send(ordering.sentByA);
    if (situation === 'lose-primary') servers.losePrimary();
    servers.passTime(ordering.pauseMs);
    const B = new ModelInstance(this.#job, servers).send(ordering.sentByB);
    A.send();
    B.send();
    return { ...ordering, requests: { A: A.sent, B: B.sent }, ...this.#judge(servers, [A, B]) };
  }

  /** While an invariant is violated, an instance that failed without having worked runs once more, as its caller would make it. */
  #judge(
    servers: ModelServers,
    firstRuns: readonly ModelInstance[],
  ): Pick<Outcome, 'violated' | 'hadSecondRun'> {
    const runs = [...firstRuns];
    let violated = this.#violatedInvariants(servers, runs);
    for (const [index, { exitCode, hasWorked }] of firstRuns.entries()) {
      if (violated.length === 0 || exitCode === 0 || hasWorked) continue;
      runs[index] = new ModelInstance(this.#job, servers).send();
      violated = this.#violatedInvariants(servers, runs);
    }
    return { violated, hadSecondRun: runs.some((run) => !firstRuns.includes(run)) };
  }

  #violatedInvariants(servers: ModelServers, runs: readonly ModelInstance[]): readonly string[] {
    const { invariants, ignored } = this.#job;
    const own = invariants
      .filter(({ table, everyRow }) => !servers.holdsForEveryRow(table, everyRow))
      .map(({ name }) => name);
    // The serial runs may leave out an instance that failed.
    const succeeded = runs.filter(({ exitCode }) => exitCode === 0).length;
    const serial = this.#serialData.slice(succeeded);
    return serial.includes(comparedData(servers.tables, ignored)) ? own : [serialName, ...own];
  }
}
