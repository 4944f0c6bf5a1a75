/** One private network: a network and a mount namespace, in which only what fencepost opens exists. */
import { once } from 'node:events';
import { chmodSync, closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { endpointOfPattern, patternOf } from '../../base/domain/server-addresses.ts';
import { isLoopback, type Endpoint } from '../../base/domain/target.ts';
import { ignoreErrors } from '../proxy/relay.ts';
import { realPath, statOf, type HostSocket } from './host-sockets.ts';
import { KeeperProcess } from './keeper-process.ts';
import type { BindMount } from './messages.ts';
import type { NetworkSupport } from './tools.ts';

/** `HOST:PORT`, `HOST:*`, `*:*` for every other host, or the path of a Unix socket. */
export type NetworkAddress = string;
export const everyOtherHost = '*:*';

export function isSocketPath(address: NetworkAddress): boolean {
  return address.startsWith('/');
}

/** A listener that is mounted in the place of a Unix socket. */
interface StandIn {
  readonly server: Server;
  readonly file: Promise<string>;
}

export class Network {
  readonly keeper: KeeperProcess;
  /** @param listened the address of the listener @param wanted that of the client, which has no wildcard */
  onConnection:
    | ((socket: Socket, listened: NetworkAddress, wanted: NetworkAddress) => void)
    | undefined;
  readonly #folder = mkdtempSync(join(tmpdir(), 'fencepost-net-'));
  /** The path of a socket may have only 107 bytes, so the folder is named by this descriptor. */
  readonly #descriptor = openSync(this.#folder, 'r');
  readonly #listeners = new Map<NetworkAddress, Promise<Server>>();
  /** By the paths of the Unix sockets. */
  readonly #standIns = new Map<string, StandIn>();
  /** The paths that `listen` was given. They need not exist outside the network. */
  readonly #declaredPaths = new Set<string>();
  readonly #coveredMs = new Map<string, number>();
  #standInCount = 0;

  constructor(support: NetworkSupport) {
    this.keeper = new KeeperProcess(support, this.#folder);
  }

  /** Idempotent. @throws {Error} with the code of the system */
  async listen(address: NetworkAddress): Promise<void> {
    if (!isSocketPath(address)) {
      await getOrInsert(this.#listeners, address, () => this.#listenOnPort(address));
      return;
    }
    const target = realPath(address);
    this.#declaredPaths.add(target);
    const mounts = [{ source: await this.#socketFileFor(target), target, isRequired: true }];
    await this.keeper.ask({ verb: 'mount', mounts });
  }

  /** Puts a listener of ours, or nothing, in the place of each socket that is new. */
  async cover(sockets: readonly HostSocket[]): Promise<void> {
    const fresh = [...new Map(sockets.map((one) => [one.path, one])).values()].filter(
      ({ path, createdMs }) => this.#coveredMs.get(path) !== createdMs,
    );
    if (fresh.length === 0) return;
    this.#forgetRemovedSockets();
    const mounts: BindMount[] = [];
    for (const { path, isAmbient } of fresh) {
      const isSilent = isAmbient && !this.#standIns.has(path);
      const source = isSilent ? '/dev/null' : await this.#socketFileFor(path);
      mounts.push({ source, target: path, isRequired: false });
    }
    await this.keeper.ask({ verb: 'mount', mounts });
    for (const { path, createdMs } of fresh) this.#coveredMs.set(path, createdMs);
  }

  /** Frees the ports of the loopback address. The listeners for other hosts stay, because they take no such port. */
  async closeLocalListeners(): Promise<void> {
    for (const address of this.#listeners.keys())
      if (isLoopback(endpointOfPattern(address))) await this.#closeListener(address);
  }

  async close(): Promise<void> {
    for (const address of this.#listeners.keys()) await this.#closeListener(address);
    for (const { server } of this.#standIns.values()) server.close();
    closeSync(this.#descriptor);
    await this.keeper.stop();
    // The keeper removes it, unless it could not start.
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #closeListener(address: NetworkAddress): Promise<void> {
    const opening = this.#listeners.get(address);
    this.#listeners.delete(address);
    // `listen` has reported a failure.
    (await opening?.catch(() => undefined))?.close();
  }

  async #listenOnPort(address: NetworkAddress): Promise<Server> {
    const at = address === everyOtherHost ? { host: '*', port: 0 } : endpointOfPattern(address);
    const server = await this.keeper.ask<Server>({ verb: 'listen', at });
    return Object.assign(server, { allowHalfOpen: true }).on('connection', (socket) => {
      ignoreErrors(socket).setNoDelay();
      if (at.port !== 0) this.#accept(socket, address, address);
      else this.#acceptAtAnyPort(socket, address).catch(() => socket.destroy());
    });
  }

  async #acceptAtAnyPort(socket: Socket, listened: NetworkAddress): Promise<void> {
    const clientPort = socket.remotePort ?? 0;
    const wanted = await this.keeper.ask<Endpoint | undefined>({ verb: 'destination', clientPort });
    if (wanted === undefined) socket.destroy();
    else this.#accept(socket, listened, patternOf(wanted));
  }

  #socketFileFor(path: string): Promise<string> {
    return getOrInsert(this.#standIns, path, () => {
      const server = createServer({ allowHalfOpen: true }, (socket) => {
        this.#accept(ignoreErrors(socket), path, path);
      });
      return { server, file: this.#listenOnNewFile(server) };
    }).file;
  }

  async #listenOnNewFile(server: Server): Promise<string> {
    const name = `${(this.#standInCount += 1)}.sock`;
    await once(server.listen(`/proc/self/fd/${this.#descriptor}/${name}`), 'listening');
    // A program may change its user. Others cannot enter the folder.
    chmodSync(join(this.#folder, name), 0o666);
    return join(this.#folder, name);
  }

  /** A mount ends with the file below it. Without this, every short-lived server on the machine would cost a descriptor. */
  #forgetRemovedSockets(): void {
    for (const path of this.#coveredMs.keys()) {
      if (this.#declaredPaths.has(path) || statOf(path) !== undefined) continue;
      this.#standIns.get(path)?.server.close();
      this.#standIns.delete(path);
      this.#coveredMs.delete(path);
    }
  }

  #accept(socket: Socket, listened: NetworkAddress, wanted: NetworkAddress): void {
    if (this.onConnection === undefined) socket.destroy();
    else this.onConnection(socket, listened, wanted);
  }
}
