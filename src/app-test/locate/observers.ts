/** Inspects the processes of an instance while one of its requests waits in a proxy. */
import type { InstanceName, ScheduleStep } from '../../chaos/model/app-report.ts';
import type { CodeFrame } from '../../chaos/model/violation.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { Instance, RequestObserver } from '../instance/instance.ts';
import { anyPointOf, connectionOf, type Exchange } from '../traffic/trace.ts';
import { ownFrames } from './own-frames.ts';
import type { SourceTree } from './source-tree.ts';
import { readableProcesses, readThreads, type ReadableProcess } from './readers.ts';
import { kindOf, waitsInDriver, type RequestKind, type ThreadStack } from './stacks.ts';

const maxProcesses = 16;

/** Notes the runtimes at the first request of each instance, because a job has exited when its trial ends. */
export class RuntimeSurvey {
  readonly #seen = new Map<InstanceName, readonly ReadableProcess[]>();

  get processes(): readonly ReadableProcess[] {
    return [...this.#seen.values()].flat();
  }

  observer(env: Testbed['env']): RequestObserver {
    return ({ ordinal }, { name, program }) => {
      if (ordinal > 0 && !this.#seen.has(name))
        this.#seen.set(name, readableProcesses(program.family(), env));
      return undefined;
    };
  }
}

export function stepKey({ instance, point }: Pick<ScheduleStep, 'instance' | 'point'>): string {
  return `${instance} ${point ?? ''}`;
}

/**
 * @param busy the threads that are known to wait for other requests
 * @returns the thread that waits for a request, or why no single thread was found
 */
export function waitingThread(
  threads: readonly ThreadStack[],
  kind: RequestKind,
  busy: readonly string[],
): ThreadStack | string {
  const [thread, other] = threads.filter(
    (one) => waitsInDriver(one, kind) && !busy.includes(one.id),
  );
  if (thread === undefined) return 'no thread was waiting in a known blocking driver';
  return other === undefined ? thread : 'several threads were waiting in the driver';
}

function sharesConnection(a: Exchange, b: Exchange): boolean {
  return a.request.backendId !== undefined && connectionOf(a) === connectionOf(b);
}

/** Reads the stacks for some steps during one trial. */
export class StackCollector {
  /** By `stepKey`: the frames, or why there are none. */
  readonly results = new Map<string, readonly CodeFrame[] | string>();
  readonly #keys: ReadonlySet<string>;
  readonly #testbed: Testbed;
  readonly #project: SourceTree;
  readonly #threads = new Map<Exchange, string>();
  /** Set once a reader has failed, so that its timeout is not repeated. */
  #failure: string | undefined;

  constructor(steps: readonly ScheduleStep[], testbed: Testbed, project: SourceTree) {
    this.#keys = new Set(steps.map(stepKey));
    this.#testbed = testbed;
    this.#project = project;
  }

  readonly observer: RequestObserver = (exchange, instance) => {
    if (exchange.ordinal === 0) return undefined;
    const key = stepKey({ instance: exchange.actor, point: anyPointOf(exchange).id });
    if (this.#keys.has(key) && !this.results.has(key))
      return this.#threadOf(exchange, instance).then((thread) => {
        this.results.set(key, typeof thread === 'string' ? thread : this.#framesOf(thread));
      });
    // The thread of a held request stays in the driver while its process serves a second trigger.
    return instance.valve.willHold(exchange) ? this.#threadOf(exchange, instance) : undefined;
  };

  #framesOf(thread: ThreadStack): readonly CodeFrame[] | string {
    const frames = ownFrames(thread, this.#project);
    return frames.length > 0 ? frames : 'the stack had only the code of libraries';
  }

  async #threadOf(exchange: Exchange, { program, valve }: Instance): Promise<ThreadStack | string> {
    const kind = kindOf(exchange.request);
    const held = valve.isHolding ? (valve.hold?.exchange ?? []) : [];
    const others = [held, ...valve.trace.inFlight]
      .flat()
      .filter((one) => one.original === undefined && kindOf(one.request) === kind)
      // A pool opens its connections in threads of its own, and a driver may pipeline a BEGIN.
      .filter((one) => one.request.setup !== true && one.request.effect !== 'control')
      .filter((one) => !sharesConnection(one, exchange));
    const busy = others.flatMap((one) => this.#threads.get(one) ?? []);
    if (busy.length < others.length) return 'several requests of the instance were waiting';
    const threads = await this.#read(program.family());
    const thread = typeof threads === 'string' ? threads : waitingThread(threads, kind, busy);
    if (typeof thread !== 'string') this.#threads.set(exchange, thread.id);
    return thread;
  }

  async #read(pids: readonly number[]): Promise<readonly ThreadStack[] | string> {
    if (this.#failure !== undefined) return this.#failure;
    const { env, signal } = this.#testbed;
    const processes = readableProcesses(pids, env).filter(({ tool }) => tool !== undefined);
    if (processes.length > maxProcesses)
      return `the instance has more than ${maxProcesses} processes`;
    const dumps = await Promise.all(processes.map((one) => readThreads(one, signal)));
    this.#failure = dumps.find((dump) => typeof dump === 'string');
    return this.#failure ?? dumps.flatMap((dump) => (typeof dump === 'string' ? [] : dump));
  }
}
