/** An instance that signals cannot reach. The user's commands control it, and its traffic shows the effect. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemReason, UndoFailed, UsageError, systemCode } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import type { Listener } from '../../chaos/proxy/listen.ts';
import { startRelay } from '../../chaos/proxy/relay.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import {
  runContainerCommand,
  type ContainerCommand,
} from '../../chaos/recovery/container-command.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { ContainerSpec } from '../file/schema.ts';
import {
  expandCommand,
  expandValues,
  type Variables,
  addressVariables,
} from '../file/templates.ts';
import { disconnectMs, lateBytesMs } from '../testbed/timing.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { isLoopback, type Endpoint } from '../../base/domain/target.ts';
import { topologyOfConnection } from '../../chaos/services/services.ts';
import { isClientOf } from '../../base/platform/processes/connections.ts';
import { processTable } from '../../base/platform/processes/system-table.ts';
import { redactor } from '../../base/domain/redactor.ts';

type Verb = 'pause' | 'resume' | 'stop';

/** In a virtual machine, as with Docker Desktop, its processes are never found. */
const maxSearches = 3;

export class Container {
  readonly name = `fencepost-${randomBytes(6).toString('hex')}`;
  readonly #testbed: Testbed;
  readonly #spec: ContainerSpec;
  readonly #sockets: Socket[] = [];
  readonly #serverRelays: Listener[] = [];
  readonly #older = new Set(processTable().all());
  #pids: readonly number[] = [];
  #variables: Variables = {};
  #journalEntry: number | undefined;
  #lastCommand: Promise<unknown> = Promise.resolve();

  constructor(testbed: Testbed, spec: ContainerSpec) {
    this.#testbed = testbed;
    this.#spec = spec;
  }

  /** On all connections, including keepalives. */
  get bytesSent(): number {
    return this.#sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
  }

  /** The processes that opened its first connection, if this user can see them. */
  get pids(): readonly number[] {
    return this.#pids;
  }

  get #connected(): boolean {
    return this.#sockets.some(({ destroyed }) => !destroyed);
  }

  /** Makes `proxy` reachable from the container. Closing the result closes it too. */
  async expose(proxy: Omit<Listener, 'refuse'>): Promise<Listener> {
    const { proxyAddress, proxyHost = proxyAddress } = this.#spec;
    const track = (client: Socket, server: Socket): Promise<[Socket, Socket]> => {
      this.#sockets.push(client);
      if (this.#pids.length === 0 && this.#sockets.length <= maxSearches)
        this.#pids = (processTable().all() ?? []).filter(
          (pid) => !this.#older.has(pid) && isClientOf(client.localPort ?? 0, pid) === true,
        );
      return Promise.resolve([client, server]);
    };
    const relay = await relayAt(proxyAddress, proxy.endpoint, track).catch(
      async (cause: unknown) => {
        await proxy.close();
        throw new UsageError(`cannot listen on ${proxyAddress}: ${systemReason(cause)}`, {
          code: 'bad-app-file',
          hint: 'Set app.container.proxyAddress to an address of this machine.',
          cause,
        });
      },
    );
    return {
      ...proxy,
      ...relay,
      endpoint: { host: proxyHost, port: relay.endpoint.port },
      async close() {
        await Promise.all([relay.close(), proxy.close()]);
      },
    };
  }

  /** Gives a command without proxies the addresses at which a container reaches the servers on 127.0.0.1. */
  async exposeServers(): Promise<Variables> {
    const variables = { container: this.name };
    for (const [channel, service] of this.#testbed.services) {
      if (!isLoopback(service.endpoint) || service.tls !== undefined) continue;
      const expose = async (endpoint: Endpoint): Promise<Endpoint> => {
        const relay = await this.expose({ endpoint, close: () => Promise.resolve() });
        this.#serverRelays.push(relay);
        return relay.endpoint;
      };
      const [first, ...rest] = service.relays ?? topologyOfConnection(service).seeds;
      const exposed = [await expose(first), ...(await Promise.all(rest.map(expose)))] as const;
      Object.assign(variables, addressVariables(channel, service, exposed));
    }
    return variables;
  }

  async hideServers(): Promise<void> {
    await Promise.all(this.#serverRelays.map((relay) => relay.close()));
  }

  /** Journals the `stop` command. Call it before the container starts. */
  async announce(variables: Variables): Promise<void> {
    this.#variables = variables;
    const { journal, redact } = this.#testbed;
    const stop = this.#command('stop');
    // A value that may be a name or a secret is saved only if the command is likely to need it.
    const isNeeded = (name: string): boolean =>
      /^(?:DOCKER|COMPOSE|CONTAINER|PODMAN|KUBE)/.test(name) || stop.argv.join().includes(name);
    const env = Object.fromEntries(
      Object.entries(stop.env).filter(
        ([name, value]) => (isNeeded(name) ? redactor.message(value) : redact(value)) === value,
      ),
    );
    this.#journalEntry = journal.will(`container ${this.name}`, {
      type: 'stop-container',
      stop: { ...stop, env },
    });
    await journal.flush(this.#journalEntry);
  }

  /** @returns a function that reads the evidence at the end of the pause */
  async pause(): Promise<() => Promise<readonly Evidence[]>> {
    const failure = await this.#run('pause');
    await sleep(lateBytesMs);
    const before = this.bytesSent;
    return () => {
      const sent = this.bytesSent - before;
      const fact = failure ?? `${sent} bytes sent during the pause`;
      const holds = failure === undefined && sent === 0;
      const proves = 'the container was paused';
      return Promise.resolve([{ source: 'container', fact, proves, holds }]);
    };
  }

  /** @throws {Inconclusive} */
  async resume(): Promise<void> {
    const failure = await this.#run('resume');
    if (failure !== undefined)
      throw new Inconclusive(
        'pause-not-proven',
        failure,
        'Correct that command under app.container in the application file.',
      );
  }

  /**
   * `stop` may fail for a container that has already exited, so its effect counts before its exit code.
   * @throws {UndoFailed} the journal entry remains
   */
  async stop(launcher: { hasExited(): boolean; kill(): void }): Promise<void> {
    await this.#run('stop');
    if (!(await untilTrue(() => launcher.hasExited() && !this.#connected, disconnectMs))) {
      // The launcher may have created the container after the first attempt.
      launcher.kill();
      const failure = await this.#run('stop');
      if (failure !== undefined || !(await untilTrue(() => !this.#connected, disconnectMs))) {
        throw new UndoFailed(
          `cannot stop container ${this.name}: ${failure ?? 'it is still connected after app.container.stop'}`,
          {
            code: 'container-not-stopped',
            hint: 'Stop it by hand, and correct app.container.stop.',
          },
        );
      }
    }
    if (this.#journalEntry !== undefined) this.#testbed.journal.done(this.#journalEntry);
  }

  /** Commands run one at a time. @returns the cause of a failure */
  async #run(verb: Verb): Promise<string | undefined> {
    const result = this.#lastCommand.then(() => runContainerCommand(this.#command(verb)));
    this.#lastCommand = result;
    const failure = await result;
    return failure === undefined ? undefined : `app.container.${verb} failed (${failure})`;
  }

  #command(verb: Verb): ContainerCommand {
    const { folder, app } = this.#testbed.file;
    return {
      argv: expandCommand(this.#spec[verb], this.#variables),
      folder,
      env: expandValues(app.env, this.#variables),
      timeoutMs: app.timeout,
    };
  }
}

/** Podman creates a bridge only with its first container, so connections to its address are picked from all. */
async function relayAt(
  address: string,
  server: Endpoint,
  track: Parameters<typeof startRelay>[1],
): Promise<Listener> {
  try {
    return await startRelay(server, track, address);
  } catch (error) {
    if (systemCode(error, '') !== 'EADDRNOTAVAIL' || !/^(?:10|172|192\.168)\..*\.1$/.test(address))
      throw error;
    return startRelay(
      server,
      (client, upstream) =>
        client.localAddress === address
          ? track(client, upstream)
          : Promise.reject(new Error('another address')),
      '0.0.0.0',
    );
  }
}
