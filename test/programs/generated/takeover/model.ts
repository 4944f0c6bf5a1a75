/** Finds the truth about a job by running every ordering of a pause and a takeover. It uses nothing from `src/`. */
import type { Job } from './job.ts';
import { comparedData, ModelInstance } from './model-instance.ts';
import { ModelServers } from './model-servers.ts';

export const situations = ['pause', 'lose-replica', 'lose-primary'] as const;
export type Situation = (typeof situations)[number];

export const serialName = 'same-as-serial';

/** Everything with a TTL has lapsed after it. */
const longPauseMs = 120_000;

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
  readonly hadSecondRun: boolean;
}

export function invariantsOf({ invariants }: Job): readonly string[] {
  return [serialName, ...invariants.map(({ name }) => name)];
}

export function everyOutcome(job: Job, situation: Situation): readonly Outcome[] {
  const outcomes: Outcome[] = [];
  for (const pauseMs of [0, longPauseMs]) {
    for (let sentByA = 0; canStopAfter(job, sentByA); sentByA += 1) {
      for (let sentByB = 0, hasEnded = false; !hasEnded; sentByB += 1) {
        const ordering = { sentByA, sentByB, pauseMs };
        const { servers, A, B } = takeOver(job, situation, ordering);
        hasEnded = B.exitCode !== undefined;
        outcomes.push({ ...ordering, ...judge(job, servers, [A.send(), B.send()]) });
      }
    }
  }
  return outcomes;
}

function canStopAfter(job: Job, requests: number): boolean {
  return new ModelInstance(job, new ModelServers(job.tables)).send(requests).exitCode === undefined;
}

/** Runs an ordering until A resumes. The loss of a replica changes no data. */
function takeOver(job: Job, situation: Situation, { sentByA, sentByB, pauseMs }: Ordering) {
  const servers = new ModelServers(job.tables);
  const A = new ModelInstance(job, servers).send(sentByA);
  if (situation === 'lose-primary') servers.losePrimary();
  servers.passTime(pauseMs);
  const B = new ModelInstance(job, servers).send(sentByB);
  return { servers, A, B };
}

/** While an invariant is violated, an instance that failed without having worked runs once more, as its caller would make it. */
function judge(
  job: Job,
  servers: ModelServers,
  firstRuns: readonly ModelInstance[],
): Omit<Outcome, keyof Ordering> {
  const runs = [...firstRuns];
  let violated = violatedInvariants(job, servers, runs);
  for (const [index, { exitCode, hasWorked }] of firstRuns.entries()) {
    if (violated.length === 0 || exitCode === 0 || hasWorked) continue;
    runs[index] = new ModelInstance(job, servers).send();
    violated = violatedInvariants(job, servers, runs);
  }
  return { violated, hadSecondRun: runs.some((run) => !firstRuns.includes(run)) };
}

function violatedInvariants(
  job: Job,
  servers: ModelServers,
  runs: readonly ModelInstance[],
): readonly string[] {
  const own = job.invariants
    .filter(({ table, everyRow }) => !servers.holdsForEveryRow(table, everyRow))
    .map(({ name }) => name);
  // The serial runs may leave out an instance that failed.
  const succeeded = runs.filter(({ exitCode }) => exitCode === 0).length;
  const serial = serialData(job).slice(succeeded);
  return serial.includes(comparedData(servers.tables, job.ignored)) ? own : [serialName, ...own];
}

/** The data after no run, one run and two runs. */
function serialData(job: Job): readonly string[] {
  const servers = new ModelServers(job.tables);
  const data = [comparedData(servers.tables, job.ignored)];
  while (data.length < 3) {
    new ModelInstance(job, servers).send();
    data.push(comparedData(servers.tables, job.ignored));
  }
  return data;
}
