/**
 * The driver for a live target. It acts on servers only with permission, through their APIs or the
 * user's commands.
 */
import { isDeepStrictEqual } from 'node:util';
import { UndoFailed, UsageError, errorMessage, notApplied } from '../../domain/errors.ts';
import { displayEndpoint, displayTarget, type Endpoint, type Target } from '../../domain/target.ts';
import { commandFor, type HookedServer, type HookName } from '../../domain/run/server-command.ts';
import { requestTimeoutMs } from '../protocol/timing.ts';
import type { UndoJournal } from '../recovery/undo-journal.ts';
import type { DeploymentDriver, DeploymentServers } from './driver.ts';
import { workersOnly, type LivePermissions } from './live-permissions.ts';
import { endServer, runServerCommand, settledWithinMs, startServer } from './server-command.ts';
import type { ChaosSystems } from '../protocol/systems.ts';

/** @param permissions the allowed server faults; none by default */
export function liveDriver(
  systems: ChaosSystems,
  target: Target,
  permissions = workersOnly,
): DeploymentDriver {
  return {
    async open(_kind, _members, signal, journal) {
      const servers =
        permissions.allowed.length === 0
          ? undefined
          : await reachServers(systems, target, permissions);
      return {
        target,
        throwaway: false,
        logs: [],
        ...(servers === undefined
          ? {}
          : { servers: new LiveServers(servers, permissions, journal, signal) }),
        // The watchdog cleans up workers from the undo journal.
        adopt: () => undefined,
        close: () => Promise.resolve(),
      };
    },
  };
}

type Reached = DeploymentServers['all'][number] & { readonly hooked: HookedServer | undefined };

/** Returns every server that a client can be directed to, with its configured name, if any. */
async function reachServers(
  systems: ChaosSystems,
  target: Target,
  { servers }: LivePermissions,
): Promise<readonly Reached[]> {
  const readId = systems.supportOf(target.kind).replicationId?.[target.kind];
  if (readId !== undefined && servers.length > 0) return replicated(target, servers, readId);
  const protocol = await systems.openProtocol('unfenced', target.kind);
  const clientName = 'fencepost-run';
  const reported = (await protocol.servers?.({ target, requestTimeoutMs, clientName })) ?? [];
  // Sentinel and Cluster report all their servers. Other targets list them in the URL.
  const found = reported.length > 0 ? reported.map(({ reachable }) => reachable) : target.endpoints;
  const all = new Map(found.map((endpoint) => [displayEndpoint(endpoint), endpoint]));
  const stranger = servers.find(({ endpoint }) => !all.has(displayEndpoint(endpoint)));
  if (stranger !== undefined) throw notAmong(stranger, target, [...all.keys()]);
  return [...all.values()].map((endpoint: Endpoint) => {
    const hooked = servers.find((one) => isDeepStrictEqual(one.endpoint, endpoint));
    return { name: hooked?.name ?? displayEndpoint(endpoint), endpoint, hooked };
  });
}

/** Verifies that the configured servers have the same replication ID as the target. */
async function replicated(
  target: Target,
  servers: readonly HookedServer[],
  readId: (target: Target, server: Endpoint) => Promise<string | undefined>,
): Promise<readonly Reached[]> {
  const id = await readId(target, target.endpoints[0]);
  return Promise.all(
    servers.map(async (hooked) => {
      const { name, endpoint } = hooked;
      if (id === undefined || (await readId(target, endpoint)) !== id) {
        throw notAmong(hooked, target, ['the primary and its replicas']);
      }
      return { name, endpoint, hooked };
    }),
  );
}

/** A command for a server outside the target would affect an unrelated system. */
function notAmong(
  { name, endpoint }: HookedServer,
  target: Target,
  known: readonly string[],
): UsageError {
  return new UsageError(
    `server "${name}" is at ${displayEndpoint(endpoint)}, which is not a server of ${displayTarget(target)}`,
    {
      code: 'unknown-server',
      hint: `its servers: ${known.join(', ')}; correct the address in the config file`,
    },
  );
}

/** Records a server's restart command in the journal before killing the server. */
class LiveServers implements DeploymentServers {
  readonly all: readonly Reached[];
  readonly shared = true;
  readonly #context: string;
  readonly #journal: Pick<UndoJournal, 'will' | 'flush' | 'done'>;
  readonly #signal: AbortSignal;
  /** Journal entry IDs of the stopped servers, by name. */
  readonly #down = new Map<string, number>();

  constructor(
    all: readonly Reached[],
    { context }: LivePermissions,
    journal: Pick<UndoJournal, 'will' | 'flush' | 'done'>,
    signal: AbortSignal,
  ) {
    this.all = all;
    this.#context = context ?? '';
    this.#journal = journal;
    this.#signal = signal;
  }

  async kill(name: string): Promise<void> {
    const server = this.#server(name);
    const start = this.#command(server, 'start');
    const kill = this.#command(server, 'kill');
    this.#signal.throwIfAborted();
    const what = `server ${name} stopped by the command of context ${this.#context}`;
    const undo = { command: start, folder: process.cwd(), name, ...server.endpoint };
    this.#down.set(name, this.#journal.will(what, { type: 'start-server', ...undo }));
    await this.#whole(`"kill" command for server ${name}`, { down: server.endpoint }, () =>
      endServer(kill, server),
    );
  }

  async start(name: string, { empty }: { readonly empty: boolean }): Promise<void> {
    if (empty)
      throw notApplied(`${name} is a live server and cannot be restarted without its data`);
    const server = this.#server(name);
    await startServer(this.#command(server, 'start'), server);
    const id = this.#down.get(name);
    if (id !== undefined) this.#journal.done(id);
    this.#down.delete(name);
  }

  moveAddress(from: Endpoint): Promise<void> {
    const message = `${displayEndpoint(from)} is a live server, so its address cannot be moved`;
    return Promise.reject(notApplied(message));
  }

  async promote(name: string): Promise<void> {
    const server = this.#server(name);
    const promote = this.#command(server, 'promote');
    this.#signal.throwIfAborted();
    await this.#whole(`"promote" command for server ${name}`, {}, () =>
      runServerCommand(promote, server),
    );
  }

  /** A command can outlive this process. The journal entry makes rollback wait for it. */
  async #whole(
    what: string,
    until: { readonly down?: Endpoint },
    work: () => Promise<void>,
  ): Promise<void> {
    const endsMs = Date.now() + settledWithinMs;
    const id = this.#journal.will(what, { type: 'await-command', endsMs, ...until });
    try {
      await this.#journal.flush(id);
      await work();
    } finally {
      this.#journal.done(id);
    }
  }

  async restore(): Promise<void> {
    const failed: string[] = [];
    for (const name of [...this.#down.keys()].reverse()) {
      try {
        await this.start(name, { empty: false });
      } catch (error) {
        failed.push(errorMessage(error));
      }
    }
    if (failed.length > 0) throw new UndoFailed(failed.join('; '), { code: 'server-not-back' });
  }

  #server(name: string): Reached {
    const server = this.all.find((one) => one.name === name);
    if (server === undefined) throw notApplied(`unknown server ${name}`);
    return server;
  }

  #command({ name, hooked }: Reached, hook: HookName): string {
    const command = hooked === undefined ? undefined : commandFor(hooked, hook);
    if (command !== undefined) return command;
    throw notApplied(`context ${this.#context} has no "${hook}" command for server ${name}`);
  }
}
