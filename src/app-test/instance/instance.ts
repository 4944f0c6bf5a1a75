/** One instance of the user's program in one run: its process, its valve and its triggers. */
import type { Aside } from './aside.ts';
import { firstRequest, type CallerSteps } from '../file/actions.ts';
import type { Exchange } from '../traffic/trace.ts';
import type { Caller, StepsResult } from './caller.ts';
import { Companions, startsCompanionsLate } from './companions.ts';
import type { InstanceName, InstanceReport } from '../../chaos/model/app-report.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import { writeRunFile } from '../../chaos/store/run-folder.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { deferred } from '../../base/domain/deferred.ts';
import type { InstanceValve } from './valve.ts';
import { canConnect, runAction, type ActionResult } from './actions.ts';
import type { AppProcess } from './app-process.ts';
import type { Program } from './program.ts';
import { readyPollMs } from '../testbed/timing.ts';
import { variablesUnder } from '../file/templates.ts';

export type TriggerResult = StepsResult & { readonly atMs: number };

/** Sees each request before it is held or forwarded. Until its result settles, the run stands still. */
export type RequestObserver = (
  exchange: Exchange,
  instance: Instance,
) => Promise<unknown> | undefined;

export class Instance {
  readonly name: InstanceName;
  readonly valve: InstanceValve;
  readonly process: AppProcess;
  /** Its process was started for an earlier run. */
  readonly isReused: boolean;
  readonly program: Program;
  readonly companions: Companions;
  readonly startedMs = performance.now();
  /** The latest result of `ready`. */
  readiness: ActionResult | undefined;
  /** It was sent SIGTERM. */
  isStopping = false;
  /** The service has started up, and could begin its unit of work. */
  isReady = false;
  /** It may begin that unit. */
  mayBegin = false;
  /** Its trigger waits for its companions to start up. */
  isStarting = false;
  onAnswer: (() => void) | undefined;
  /** The result of each actor's trigger, or undefined until it has returned. */
  readonly triggers = new Map<InstanceName, TriggerResult | undefined>();
  /** The results of `after`, for each actor that has sent it. */
  readonly afters = new Map<InstanceName, readonly Aside[]>();
  readonly #callerOf: (actor: InstanceName) => Caller;
  readonly #testbed: Testbed;
  readonly #stop = new AbortController();
  readonly #allowed = deferred<undefined>();
  readonly #actions: Promise<void>[] = [];

  constructor(
    name: InstanceName,
    valve: InstanceValve,
    { process, isReused }: Pick<Instance, 'process' | 'isReused'>,
    callerOf: (actor: InstanceName) => Caller,
  ) {
    const { testbed } = process;
    this.#testbed = { ...testbed, signal: this.#stop.signal };
    this.name = name;
    this.valve = valve;
    this.process = process;
    this.isReused = isReused;
    this.program = process.program;
    this.#callerOf = callerOf;
    this.companions = new Companions(this.#testbed, process.program, valve.trace, isReused);
    this.valve.trace.startingUp = testbed.file.app.trigger !== undefined;
    this.triggers.set(this.name, undefined);
    this.program.onChange = () => valve.emit('changed');
    this.#track(this.#runActions());
  }

  /** Set when every trigger has returned. */
  get triggered(): TriggerResult | undefined {
    const results = [...this.triggers.values()];
    if (results.includes(undefined)) return undefined;
    return results.toSorted((a, b) => (b?.atMs ?? 0) - (a?.atMs ?? 0))[0];
  }

  /** The file gives it no port or socket of its own, so no trigger can call a handler in it. */
  get hasNoAddress(): boolean {
    const { app } = this.#testbed.file;
    const isNamed = variablesUnder(app).some((name) => /^(?:port|dir|instance)\b/.test(name));
    return !isNamed && app.replicas > 1 && firstRequest(app) === undefined;
  }

  /** Resolves when it may begin its unit, or has been stopped. */
  get allowed(): Promise<undefined> {
    return this.#allowed.promise;
  }

  /** Lets a service begin its unit as soon as it is ready. Idempotent. */
  allowTrigger(): void {
    this.mayBegin = true;
    this.valve.deferrals.review();
    this.#allowed.resolve(undefined);
  }

  /** Lets the process work for a second actor, and sends its trigger if it has one. */
  triggerAs(actor: InstanceName, trigger: CallerSteps | undefined): void {
    this.valve.actAs(actor);
    this.valve.trace.progressMs = performance.now();
    this.triggers.set(actor, undefined);
    if (trigger !== undefined) this.#track(this.#trigger(actor, trigger));
  }

  /** Whether it has exited with an error, or the trigger of that actor has failed. */
  hasFailed(actor: InstanceName): boolean {
    return this.triggers.get(actor)?.ok === false || (this.program.exitCode ?? 0) !== 0;
  }

  /** What is known about its state, for an error message. */
  get summary(): string {
    const { readiness, triggered, program } = this;
    if (program.ended !== undefined) return program.summary;
    if (readiness?.ok === false) return `not ready: ${readiness.text}; ${program.summary}`;
    return triggered === undefined
      ? program.summary
      : `trigger: ${triggered.text}; ${program.summary}`;
  }

  /**
   * Ends the process, and saves its output.
   * @param folder relative to the run folder
   * @param keep leaves the process running for another run
   */
  async stop(folder: string, fileName: string, keep: boolean): Promise<InstanceReport> {
    const { name, program, process } = this;
    if (keep) process.valves.detach();
    this.valve.close();
    this.#stop.abort();
    this.#allowed.resolve(undefined);
    try {
      await (keep ? this.#testbed.network?.check() : process.end());
    } finally {
      await Promise.all(this.#actions);
    }
    const log = `${folder}/${fileName}.log`;
    writeRunFile(this.#testbed.folder, log, program.output);
    if (keep) program.clearOutput();
    const ended = program.ended ?? 'kept running';
    return { name, ended, log, ...(this.isReused && { reused: true }) };
  }

  #track(action: Promise<void>): void {
    this.#actions.push(
      action.catch((error: unknown) => {
        if (!this.#stop.signal.aborted) this.readiness = { ok: false, text: String(error) };
      }),
    );
  }

  async #runActions(): Promise<void> {
    const { app } = this.#testbed.file;
    const { ready, trigger } = app;
    if (ready !== undefined && !this.isReused)
      await this.#until(() => runAction(this.#testbed, ready, this.process.variables));
    if (trigger === undefined) return this.companions.start();
    await this.#until(() =>
      canConnect(this.#testbed, firstRequest({ ...app, b: undefined }), this.process.variables),
    );
    if (!startsCompanionsLate(this.#testbed.file)) await this.companions.start();
    this.isReady = true;
    this.valve.emit('changed');
    await this.#allowed.promise;
    this.#stop.signal.throwIfAborted();
    this.isStarting = true;
    await this.companions.start().finally(() => (this.isStarting = false));
    this.valve.trace.startingUp = false;
    this.valve.trace.progressMs = performance.now();
    this.valve.emit('changed');
    await this.#trigger(this.name, trigger);
  }

  #trigger(actor: InstanceName, trigger: CallerSteps): Promise<void> {
    return this.#until(async () => {
      this.readiness = undefined;
      const variables = { ...this.process.variables, instance: actor };
      const result = await this.#callerOf(actor).perform(this.#testbed, trigger, variables);
      // Only a refused connection shows that the service did not receive the request.
      if (result.text === 'ECONNREFUSED' && result.index === 0) return result;
      this.triggers.set(actor, { ...result, atMs: performance.now() });
      this.onAnswer?.();
      this.valve.emit('changed');
      return { ...result, ok: true };
    });
  }

  async #until(attempt: () => Promise<ActionResult>): Promise<void> {
    const succeeds = async (): Promise<boolean> => (this.readiness = await attempt()).ok;
    await untilTrue(succeeds, Infinity, this.#stop.signal, readyPollMs);
  }
}
