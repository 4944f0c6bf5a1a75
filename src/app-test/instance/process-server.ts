/** The server of a `process` dependency. The user's commands start and reset it, and nothing observes it. */
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { listenOn, type Listener } from '../../chaos/proxy/listen.ts';
import { enterNetwork, joinInto } from '../network/private-network.ts';
import { removeFolder } from '../../chaos/recovery/remove-folder.ts';
import { writeRunFile } from '../../chaos/store/run-folder.ts';
import { exactDuration, formatDuration } from '../../base/domain/duration.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { processHost, type ProcessPlace } from '../testbed/process-places.ts';
import { addFileSecrets } from '../testbed/secrets.ts';
import { disconnectMs, outputEndMs, readyPollMs } from '../testbed/timing.ts';
import type { CommandLine } from '../file/shapes.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { runToEnd, tryConnect, type CommandResult } from './actions.ts';
import { Program } from './program.ts';

const servers = new WeakMap<ProcessPlace, ProcessServer>();

/** In the order of the application file. */
export function processServers(testbed: Testbed): readonly ProcessServer[] {
  return testbed.processes.map((place) => {
    const server = servers.get(place) ?? new ProcessServer(testbed, place);
    servers.set(place, server);
    return server;
  });
}

export class ProcessServer {
  #testbed: Testbed;
  /** It keeps one private network for the whole test, which its `ready` and `reset` commands share. */
  #entered: Promise<() => Promise<void>> | undefined;
  readonly #place: ProcessPlace;
  readonly #watchers = new Set<(error: Inconclusive) => void>();
  #program: Program | undefined;
  #isFirstStart = true;
  /** It is final: another start could hide the cause, and would replace the log. */
  #failure: Inconclusive | undefined;

  constructor(testbed: Testbed, place: ProcessPlace) {
    const { file, variables } = testbed;
    // Its commands get its own `env` in place of `app.env`.
    const own = { ...file, app: { ...file.app, env: place.dependency.env ?? {} } };
    addFileSecrets(own, variables);
    this.#testbed = { ...testbed, file: own };
    this.#place = place;
    place.stop = async () => {
      await this.stop();
      await (
        await this.#entered
      )?.();
    };
  }

  /** Brings it into the state in which a run begins. @throws {Inconclusive} */
  async renew(): Promise<void> {
    this.requireIntact();
    const { name, dependency } = this.#place;
    await (this.#entered ??= this.#enterNetwork());
    await this.#testbed.network?.check();
    if (dependency.reset === undefined) await this.stop();
    if (this.#program === undefined) await this.#start();
    if (dependency.reset === undefined) return;
    const { exitCode, summary } = await this.#run(dependency.reset, this.#testbed.file.app.timeout);
    this.requireIntact();
    if (exitCode === 0) return;
    throw new Inconclusive(
      'setup-failed',
      `the "reset" command of the dependency "${name}" failed: ${summary}`,
      'Correct that command. It runs before every trial, also on a server that has just started.',
    );
  }

  /** @throws {Inconclusive} it did not start, or has ended on its own */
  requireIntact(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Reports its crash, even an earlier one. @returns a function that ends the watch */
  watch(onCrash: (error: Inconclusive) => void): () => void {
    if (this.#failure !== undefined) onCrash(this.#failure);
    this.#watchers.add(onCrash);
    return () => this.#watchers.delete(onCrash);
  }

  /** Kills it, and saves its output. Idempotent. */
  async stop(): Promise<void> {
    const program = this.#program;
    if (program === undefined) return;
    this.#program = undefined;
    await program.kill();
    writeRunFile(this.#testbed.folder, this.#logFile, program.output);
  }

  /** With `--jobs`, several servers have one name. */
  get #logFile(): string {
    return `dependencies/${this.#place.name}-${this.#place.ports[0]}.log`;
  }

  /** Its ports are also opened outside, for the other networks. @returns the function that ends both */
  async #enterNetwork(): Promise<() => Promise<void>> {
    const { ports } = this.#place;
    const request = { variables: {}, ownPorts: ports };
    const { testbed, release } = await enterNetwork(this.#testbed, request);
    const { network } = (this.#testbed = testbed);
    const relays: Listener[] = [];
    for (const port of ports) {
      if (network === undefined) break;
      const server = createServer({ allowHalfOpen: true }, joinInto(network, port));
      relays.push(await listenOn(server, processHost, port));
    }
    return async () => {
      await Promise.all(relays.map((relay) => relay.close()));
      await release();
    };
  }

  async #start(): Promise<void> {
    const { file, variables, signal, onProgress } = this.#testbed;
    const { name, dependency, folder } = this.#place;
    const { timeout: timeoutMs } = file.app;
    await this.#untilPortsAreFree();
    await removeFolder(folder);
    mkdirSync(folder, 0o700);
    const program = new Program(this.#testbed, dependency.command ?? [], variables);
    if (this.#isFirstStart) onProgress(`starting ${name}`);
    this.#isFirstStart = false;
    this.#program = program;
    const endsAtMs = performance.now() + timeoutMs;
    let obstacle: string | undefined;
    const isSettled = async (): Promise<boolean> =>
      program.ended !== undefined ||
      (obstacle = await this.#whyNotReady(endsAtMs - performance.now())) === undefined;
    await untilTrue(isSettled, timeoutMs, signal, readyPollMs);
    if (program.ended !== undefined) {
      await untilTrue(() => program.closed, outputEndMs, signal);
      throw this.#fail(
        `ended while it started (${program.summary})`,
        'Correct its command, which must stay in the foreground.',
      );
    }
    if (obstacle !== undefined) {
      throw this.#fail(
        `was not ready after ${formatDuration(timeoutMs)}: ${obstacle} (${program.summary})`,
        `Make it listen on \${${name}.port}, or raise app.timeout, such as "timeout: ${exactDuration(4 * timeoutMs)}".`,
      );
    }
    program.onChange = () => {
      if (this.#program !== program || program.ended === undefined) return;
      const crash = this.#fail(
        `ended during the test (${program.summary})`,
        'Its command must stay in the foreground.',
      );
      for (const onCrash of this.#watchers) onCrash(crash);
    };
  }

  #fail(what: string, hint: string): Inconclusive {
    return (this.#failure = new Inconclusive(
      'service-failed',
      `the dependency "${this.#place.name}" ${what}`,
      `${hint} Its output is in the run folder, in ${this.#logFile}.`,
    ));
  }

  /** A killed server keeps its ports for a moment, and would be taken for the new one. */
  async #untilPortsAreFree(): Promise<void> {
    for (const port of this.#place.ports) {
      const isFree = async (): Promise<boolean> => !(await this.#acceptsConnections(port));
      if (await untilTrue(isFree, disconnectMs, this.#testbed.signal)) continue;
      throw this.#fail(
        `cannot be started again, because its port ${port} is still in use`,
        'Stop the process that listens there. The command must run the server itself, and not in a container or as a system service.',
      );
    }
  }

  async #whyNotReady(withinMs: number): Promise<string | undefined> {
    const { dependency, ports } = this.#place;
    const [port = 0] = ports;
    if (dependency.ready === undefined) {
      const isOpen = await this.#acceptsConnections(port);
      return isOpen ? undefined : `nothing listens on port ${port}`;
    }
    // The last attempt needs the time to fail with its own message.
    const { exitCode, summary } = await this.#run(dependency.ready, withinMs + disconnectMs);
    return exitCode === 0 ? undefined : `its "ready" command failed with ${summary}`;
  }

  #run(command: CommandLine, timeoutMs: number): Promise<CommandResult> {
    return runToEnd(this.#testbed, command, this.#testbed.variables, timeoutMs);
  }

  async #acceptsConnections(port: number): Promise<boolean> {
    return (await tryConnect(this.#testbed, { host: processHost, port })) === 'connected';
  }
}
