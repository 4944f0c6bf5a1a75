/** One run of a job in the model. It has acquired the lock when it is created. */
import type { Job, Request, Step, Tables } from './job.ts';
import type { ModelServers } from './model-servers.ts';

/** The tables without the ignored columns, as a text that is equal for equal data. */
export function comparedData(tables: Tables, ignored: readonly string[]): string {
  const cells = Object.entries(tables).map(([table, rows]) =>
    rows.map((row) =>
      Object.entries(row).filter(([name]) => !ignored.includes(`${table}.${name}`)),
    ),
  );
  return JSON.stringify(cells);
}

export interface SentRequest {
  readonly request: Request | 'release';
  readonly hasResult: boolean;
}

export class ModelInstance {
  /** Its requests under the lock. */
  readonly sent: SentRequest[] = [];
  /** Set once it has released the lock. */
  exitCode: number | undefined;
  /** It has changed data that is not ignored. */
  hasWorked = false;
  readonly #job: Job;
  readonly #servers: ModelServers;
  readonly #variables = new Map<string, number>();
  /** Stops before each request under the lock. */
  readonly #requests: Generator<void, void>;

  constructor(job: Job, servers: ModelServers) {
    this.#job = job;
    this.#servers = servers;
    this.#requests = this.#run();
    this.#requests.next();
  }

  /** Sends that many requests, or all that remain. */
  send(count = Infinity): this {
    for (let sent = 0; sent < count && this.exitCode === undefined; sent += 1)
      this.#requests.next();
    return this;
  }

  *#run(): Generator<void, void> {
    if (this.#job.grantsToken) this.#execute({ send: { kind: 'incr' }, as: 'token' });
    const exitCode = yield* this.#perform(this.#job.steps);
    // The release checks the owner, so it changes nothing that the other instance depends on.
    yield;
    this.sent.push({ request: 'release', hasResult: true });
    this.exitCode = exitCode ?? 0;
  }

  /** @returns the exit code, if a step ends the job */
  *#perform(steps: readonly Step[]): Generator<void, number | undefined> {
    for (const step of steps) {
      let exitCode: number | undefined;
      if ('send' in step) {
        yield;
        const hasResult = this.#execute(step) !== undefined;
        this.sent.push({ request: step.send, hasResult });
        if (!hasResult) exitCode = step.orExit;
      } else if ((this.#variables.get(step.ifPositive) ?? 0) > 0) {
        exitCode = yield* this.#perform(step.steps);
      }
      if (exitCode !== undefined) return exitCode;
    }
    return undefined;
  }

  #execute({ send, as }: Extract<Step, { send: unknown }>): number | undefined {
    const { ignored } = this.#job;
    const before = this.#servers.tables;
    const result = this.#servers.execute(send, this.#variables);
    const after = this.#servers.tables;
    this.hasWorked ||=
      after !== before && comparedData(after, ignored) !== comparedData(before, ignored);
    if (as !== undefined && result !== undefined) this.#variables.set(as, result);
    return result;
  }
}
