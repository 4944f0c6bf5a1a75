/** One instance of the user's program, with its own proxy to every server. */
import { createServer } from 'node:net';
import type { InstanceName, InstanceReport } from '../../domain/run/app-report.ts';
import { listenOnLoopback, type Listener } from '../../proxy/listen.ts';
import { openProxyGroup } from '../../proxy/proxy-group.ts';
import { untilTrue } from '../../chaos/faults/until-true.ts';
import { writeRunFile } from '../../chaos/store/run-folder.ts';
import type { TestContext } from '../context.ts';
import { addressVariables, type Variables } from '../file/templates.ts';
import { topologyOf } from '../services.ts';
import { runAction, type ActionResult } from './actions.ts';
import { Container } from './container.ts';
import type { InstanceGate } from './gate.ts';
import { Program } from './program.ts';
import { contextOf } from './settings.ts';

export class Instance {
  readonly name: InstanceName;
  readonly gate: InstanceGate;
  readonly program: Program;
  readonly proxies: readonly Listener[];
  readonly startedMs = performance.now();
  /** The latest result of `ready`. */
  readiness: ActionResult | undefined;
  /** Set when the trigger has returned. */
  triggered: (ActionResult & { readonly atMs: number }) | undefined;
  readonly #context: TestContext;
  readonly #stop = new AbortController();
  readonly #actions: Promise<void>;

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
    const free = await listenOnLoopback(createServer());
    await free.close();
    const programVariables = { ...variables, port: String(free.endpoint.port) };
    await container?.announce(programVariables);
    return new Instance(context, { name, gate, proxies, container }, programVariables);
  }

  private constructor(
    context: TestContext,
    parts: Pick<Instance, 'name' | 'gate' | 'proxies'> & Pick<Program, 'container'>,
    variables: Variables,
  ) {
    this.#context = { ...context, signal: this.#stop.signal };
    this.name = parts.name;
    this.gate = parts.gate;
    this.proxies = parts.proxies;
    this.program = new Program(context, context.file.app.command, variables, parts.container);
    this.#actions = this.#runActions(variables).catch((error: unknown) => {
      if (!this.#stop.signal.aborted) this.readiness = { ok: false, text: String(error) };
    });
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

  /** Kills the program and saves its output. @param folder relative to the run folder */
  async stop(folder: string): Promise<InstanceReport> {
    const ended = (this.program.ended ??= 'stopped by fencepost');
    this.gate.close();
    this.#stop.abort();
    try {
      await this.program.kill();
    } finally {
      await this.#actions;
      await Promise.all(this.proxies.map((proxy) => proxy.close()));
    }
    const log = `${folder}/${this.name}.log`;
    writeRunFile(this.#context.folder, log, this.program.output);
    return { name: this.name, ended, log };
  }

  async #runActions(variables: Variables): Promise<void> {
    const context = this.#context;
    const { ready, trigger } = context.file.app;
    const retry = (attempt: () => Promise<boolean>): Promise<boolean> =>
      untilTrue(attempt, Infinity, context.signal, 25);
    if (ready !== undefined) {
      await retry(async () => (this.readiness = await runAction(context, ready, variables)).ok);
    }
    if (trigger === undefined) return;
    await retry(async () => {
      this.readiness = undefined;
      const result = await runAction(context, trigger, variables);
      // Only a refused connection shows that the service did not receive the request.
      if (result.text === 'ECONNREFUSED') this.readiness = result;
      else this.triggered = { ...result, atMs: performance.now() };
      return this.triggered !== undefined;
    });
  }
}
