/**
 * Connects fencepost's sockets and shell commands to a simulated cluster. Above those, the code of
 * the product runs unchanged. A process can be killed: nothing that it waits for ever happens.
 */
import childProcess, { type SpawnOptions } from 'node:child_process';
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';
import { TargetError } from '../../../../src/base/domain/errors.ts';
import type { Endpoint } from '../../../../src/base/domain/target.ts';
import {
  RedisConnection,
  type Command,
  type RedisSession,
} from '../../../../src/systems/redis/client/connection.ts';
import { toFencepostError } from '../../../../src/systems/redis/client/errors.ts';
import { sleep, useVirtualClock } from '../../../helpers/virtual-clock.ts';
import { found, SimulatedCluster, type Server, type Topology } from './cluster.ts';
import { isWrite, replyTo, serverAt, type Reply } from './redis-commands.ts';

const timeoutMs = 2000;
const commandMs = 20;
/** The requests with which fencepost itself changes a server. */
const changes = /^(?:REPLICAOF|SENTINEL FAILOVER|CLUSTER (?:FAILOVER|SETSLOT)|CLIENT PAUSE)/;

const never = new Promise<never>(() => undefined);

/** A command fails, or takes effect after a delay. It has then lost its process if that is over 60 s. */
export type Obstacle = 'fails' | { readonly delayMs: number } | undefined;

export class Machine {
  cluster = new SimulatedCluster('sentinel');
  /** Called after each server command has had its effect. */
  onEvent: (event: string) => void = () => undefined;
  /** Called before each server command. */
  obstacleTo: (action: string, name: string | undefined) => Obstacle = () => undefined;
  /** When the last delayed command takes effect. */
  quietAtMs = 0;
  isHalted = false;
  /** No file can be opened for writing. */
  isDiskFull = false;
  /** The latest working directory of each command. */
  readonly folders = new Map<string, unknown>();
  #openTo = new WeakMap<RedisConnection, string>();

  /** Lasts for one test. */
  constructor() {
    useVirtualClock('setInterval', 'clearInterval');
    const isOpen = (connection: RedisConnection) => this.#isOpen(connection);
    const session = (connection: RedisConnection) => this.#session(connection);
    replace(RedisConnection.prototype, 'isOpen', {
      get(this: RedisConnection) {
        return isOpen(this);
      },
    });
    replace(RedisConnection.prototype, 'session', {
      value(this: RedisConnection) {
        return session(this);
      },
    });
    const { openSync } = fs;
    replace(fs, 'openSync', {
      value: (...[path, flags, mode]: Parameters<typeof openSync>) => {
        if (!this.isDiskFull || flags === 'r') return openSync(path, flags, mode);
        throw Object.assign(new Error('disk full'), { code: 'ENOSPC', syscall: 'open', path });
      },
    });
    replace(net, 'connect', { value: (to: Endpoint) => this.#socket(to) });
    replace(childProcess, 'spawn', {
      value: (_shell: string, [, command = '']: string[], { env, cwd }: SpawnOptions) => {
        this.folders.set(command, cwd);
        return this.#spawn(command, env?.['FENCEPOST_SERVER']);
      },
    });
  }

  reset(topology: Topology) {
    vi.clearAllTimers();
    this.cluster = new SimulatedCluster(topology);
    this.onEvent = () => undefined;
    this.obstacleTo = () => undefined;
    this.quietAtMs = 0;
    this.isDiskFull = false;
  }

  /** Ends the only process that is running. */
  async kill() {
    this.isHalted = true;
    await setImmediate();
    const nowMs = performance.now();
    // This also sets the clock back, which would stop the cluster until it had caught up.
    vi.clearAllTimers();
    vi.advanceTimersByTime(nowMs - performance.now());
    this.isHalted = false;
  }

  /** What any request of a killed process waits for. */
  whileAlive(): Promise<never> | undefined {
    return this.isHalted ? never : undefined;
  }

  #isOpen(connection: RedisConnection): boolean {
    const server = serverAt(this.cluster, connection.address.port);
    return this.#openTo.get(connection) === (server?.runId ?? 'sentinel') && !server?.isDead;
  }

  async #session(connection: RedisConnection): Promise<RedisSession> {
    await this.whileAlive();
    const { port } = connection.address;
    const fail = (code: string) => {
      this.#openTo.delete(connection);
      return new TargetError(`${connection.endpoint}: ${code}`, { code });
    };
    const server = serverAt(this.cluster, port);
    if (server?.isFrozen === true && !this.#isOpen(connection)) await sleep(timeoutMs);
    if (server?.isDead ?? false) throw fail('target-unreachable');
    if (server?.isFrozen === true && !this.#isOpen(connection)) throw fail('target-unreachable');
    this.#openTo.set(connection, server?.runId ?? 'sentinel');
    const answer = async (command: Command): Promise<unknown> => {
      const words = command.map(String);
      const pausedMs = server && isWrite(words) ? server.pausedUntilMs - performance.now() : 0;
      if (server?.isFrozen === true) await sleep(timeoutMs);
      else if (pausedMs > 0) await sleep(pausedMs);
      await this.whileAlive();
      if (server?.answers === false) throw fail('request-timeout');
      const reply = replyTo(this.cluster, port, words);
      if (changes.test(words.join(' '))) this.onEvent(words.slice(0, 2).join(' '));
      return onWire(reply, connection);
    };
    return {
      number: 1,
      support: connection.support,
      isOpen: () => this.#isOpen(connection),
      async send(command) {
        const reply = await answer(command);
        if (reply instanceof Error) throw reply;
        return reply;
      },
      sendAll: (commands) => Promise.all(commands.map(answer)),
    };
  }

  /** Only the probe of a server opens a socket itself. */
  #socket({ port }: Endpoint) {
    const socket = Object.assign(new EventEmitter(), {
      write: () => true,
      destroy: () => socket.emit('close'),
    });
    queueMicrotask(() => {
      const server = serverAt(this.cluster, port);
      if (this.isHalted || server?.isFrozen === true) return;
      if (server?.isDead === true) {
        socket.emit('error', Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }));
        socket.destroy();
      } else for (const event of ['connect', 'data']) socket.emit(event);
    });
    return socket;
  }

  /** Each command of the context is the name of its action. */
  #spawn(action: string, name: string | undefined) {
    const child = Object.assign(new EventEmitter(), { unref: () => undefined });
    if (this.isHalted) return child;
    const exit = (isDone: boolean) =>
      setTimeout(() => child.emit('exit', isDone ? 0 : 1), commandMs);
    const run = () => {
      const { cluster } = this;
      cluster.catchUp();
      const server = cluster.servers.find((one) => one.name === name);
      exit(act(cluster, action, server ?? found(cluster.successorIn(found(cluster.shards[0])))));
      if (action !== 'proof') this.onEvent(`${action} ${name ?? ''}`);
    };
    const obstacle = this.obstacleTo(action, name);
    if (obstacle === undefined) run();
    else if (obstacle === 'fails') exit(false);
    else {
      this.quietAtMs = performance.now() + obstacle.delayMs;
      setTimeout(run, obstacle.delayMs);
    }
    return child;
  }
}

function act(cluster: SimulatedCluster, action: string, server: Server): boolean {
  const states: Record<
    string,
    Partial<Pick<Server, 'isDead' | 'isFrozen' | 'isIsolated' | 'hasOwnFault'>>
  > = {
    kill: { isDead: true, isFrozen: false },
    freeze: { isFrozen: true },
    thaw: { isFrozen: false },
    isolate: { isIsolated: true },
    rejoin: { isIsolated: false },
    begin: { hasOwnFault: true },
    end: { hasOwnFault: false },
  };
  if (action === 'thaw' && server.isFrozen && cluster.pausesSentinels)
    cluster.tiltedUntilMs = performance.now() + 30_000;
  Object.assign(server, states[action]);
  if (action === 'restart') server.isDead = true;
  if (action === 'start' || action === 'restart') cluster.start(server);
  if (action === 'promote' || action === 'failover') return changePrimary(cluster, action, server);
  return action !== 'proof' || server.hasOwnFault;
}

function changePrimary(cluster: SimulatedCluster, action: string, server: Server): boolean {
  if (!cluster.failsOver || !server.answers) return false;
  cluster.promote(server);
  if (action === 'failover')
    for (const one of cluster.servers) if (one !== server) one.follow(server);
  return true;
}

function onWire(reply: Reply, { display }: RedisConnection): unknown {
  if (Array.isArray(reply)) return reply.map((one) => onWire(one, { display } as RedisConnection));
  if (!(reply instanceof Error)) return typeof reply === 'string' ? Buffer.from(reply) : reply;
  const at = {
    display,
    doing: 'write',
    tls: false,
    username: undefined,
    hasPassword: false,
  } as const;
  return toFencepostError(reply, at);
}

/** A spy would keep the arguments of a million calls. */
function replace(owner: object, name: string, replacement: PropertyDescriptor) {
  const original = found(Object.getOwnPropertyDescriptor(owner, name));
  Object.defineProperty(owner, name, replacement);
  syncBuiltinESMExports();
  onTestFinished(() => {
    Object.defineProperty(owner, name, original);
    syncBuiltinESMExports();
  });
}
