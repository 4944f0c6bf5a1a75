/** One instance of the user's program, with its own proxy to every server. */
import type { InstanceName, InstanceReport } from '../../domain/run/app-report.ts';
import type { Listener } from '../../proxy/listen.ts';
import { openProxyGroup } from '../../proxy/proxy-group.ts';
import { untilTrue } from '../../chaos/faults/until-true.ts';
import { writeRunFile } from '../../chaos/store/run-folder.ts';
import type { TestContext } from '../context.ts';
import { addressVariables, type Variables } from '../file/templates.ts';
import { topologyOf } from '../services.ts';
import { deferred } from '../deferred.ts';
import type { InstanceGate } from '../engine/gate.ts';
import type { Action } from '../file/schema.ts';
import { canConnect, runAction, type ActionResult } from './actions.ts';
import { Container } from './container.ts';
import { Program } from './program.ts';
import { contextOf } from './settings.ts';
import { openWorkspace, type Workspace } from './workspace.ts';

export type TriggerResult = ActionResult & { readonly atMs: number };

export class Instance {
  readonly name: InstanceName;
  readonly gate: InstanceGate;
  readonly program: Program;
  readonly proxies: readonly Listener[];
  readonly startedMs = performance.now();
  /** The latest result of `ready`. */
  readiness: ActionResult | undefined;
  /** The service can be triggered. */
  isReady = false;
  /** The result of each actor's trigger, or undefined until it has returned. */
  readonly triggers = new Map<InstanceName, TriggerResult | undefined>();
  readonly #context: TestContext;
  readonly #stop = new AbortController();
  readonly #variables: Variables;
  readonly #workspace: Workspace;
  readonly #allowed = deferred<undefined>();
  readonly #actions: Promise<void>[] = [];

  static async start(
    shared: TestContext,
    name: InstanceName,
    gate: InstanceGate,
  ): Promise<Instance> {
    const context = await contextOf(shared, name);
    const { app } = context.file;
    const container = app.container && new Container(context, app.container);
    const { services, variables: direct } = context.environment;
    const variables = { ...direct, instance: name, container: container?.name };
    const proxies: Listener[] = [];
    for (const [channel, service] of services) {
      const { seeds, listeners } = await openProxyGroup(
        topologyOf(service),
        gate.forChannel(channel),
        async (...args) => {
          const proxy = await service.openProxy(...args);
          return container?.expose(proxy) ?? proxy;
        },
      );
      proxies.push(...listeners);
      Object.assign(variables, addressVariables(channel, service, seeds));
    }
    const workspace = await openWorkspace(context, variables).catch(async (error: unknown) => {
      await Promise.all(proxies.map((proxy) => proxy.close()));
      throw error;
    });
    await container?.announce(workspace.variables);
    return new Instance(workspace, { name, gate, proxies, container });
  }

  private constructor(
    workspace: Workspace,
    parts: Pick<Instance, 'name' | 'gate' | 'proxies'> & Pick<Program, 'container'>,
  ) {
    const { context, variables } = workspace;
    this.#workspace = workspace;
    this.#context = { ...context, signal: this.#stop.signal };
    this.name = parts.name;
    this.gate = parts.gate;
    this.proxies = parts.proxies;
    this.program = new Program(context, context.file.app.command, variables, parts.container);
    this.#variables = variables;
    this.gate.trace.startingUp = context.file.app.trigger !== undefined;
    this.triggers.set(this.name, undefined);
    this.#track(this.#runActions());
  }

  /** Set when every trigger has returned. */
  get triggered(): TriggerResult | undefined {
    const results = [...this.triggers.values()];
    if (results.includes(undefined)) return undefined;
    return results.toSorted((a, b) => (b?.atMs ?? 0) - (a?.atMs ?? 0))[0];
  }

  /** Lets a service be triggered as soon as it is ready. Idempotent. */
  allowTrigger(): void {
    this.#allowed.resolve(undefined);
  }

  /** Sends a second trigger to the same process. */
  triggerAs(actor: InstanceName, trigger: Action): void {
    this.gate.actor = actor;
    this.gate.trace.progressMs = performance.now();
    this.triggers.set(actor, undefined);
    this.#track(this.#trigger(actor, trigger));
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

  /** Kills the program, removes its files and saves its output. @param folder relative to the run folder */
  async stop(folder: string, fileName: string = this.name): Promise<InstanceReport> {
    const ended = (this.program.ended ??= 'stopped by fencepost');
    this.gate.close();
    this.#stop.abort();
    this.allowTrigger();
    try {
      await this.program.kill();
    } finally {
      await Promise.all(this.#actions);
      await Promise.all(this.proxies.map((proxy) => proxy.close()));
      await this.#workspace.remove();
    }
    const log = `${folder}/${fileName}.log`;
    writeRunFile(this.#context.folder, log, this.program.output);
    return { name: this.name, ended, log };
  }

  #track(action: Promise<void>): void {
    this.#actions.push(
      action.catch((error: unknown) => {
        if (!this.#stop.signal.aborted) this.readiness = { ok: false, text: String(error) };
      }),
    );
  }

  async #runActions(): Promise<void> {
    const { ready, trigger } = this.#context.file.app;
    if (ready !== undefined)
      await this.#until(() => runAction(this.#context, ready, this.#variables));
    if (trigger === undefined) return;
    await this.#until(() => canConnect(trigger, this.#variables));
    this.isReady = true;
    await this.#allowed.promise;
    this.#stop.signal.throwIfAborted();
    this.gate.trace.startingUp = false;
    this.gate.trace.progressMs = performance.now();
    await this.#trigger(this.name, trigger);
  }

  #trigger(actor: InstanceName, trigger: Action): Promise<void> {
    return this.#until(async () => {
      this.readiness = undefined;
      const result = await runAction(this.#context, trigger, {
        ...this.#variables,
        instance: actor,
      });
      // Only a refused connection shows that the service did not receive the request.
      if (result.text === 'ECONNREFUSED') return result;
      this.triggers.set(actor, { ...result, atMs: performance.now() });
      return { ...result, ok: true };
    });
  }

  async #until(attempt: () => Promise<ActionResult>): Promise<void> {
    const succeeds = async (): Promise<boolean> => (this.readiness = await attempt()).ok;
    await untilTrue(succeeds, Infinity, this.#stop.signal, 25);
  }
}
