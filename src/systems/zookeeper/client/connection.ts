/**
 * The second ZooKeeper client, beside node-zookeeper-client in session.ts, which inspects and releases
 * locks. That library pings, reconnects and resends by itself, and has no persistent watch. A scenario's
 * worker measures its lease from when its last answered request was sent, so it must control every
 * request, and `watch` needs a recursive watch. This connection sends nothing unless it is asked to.
 * Replies are ordered, so a missing one closes it.
 */
import type { Socket } from 'node:net';
import { chrootOf, fullPath } from './chroot.ts';
import type { Endpoint, Target } from '../../../base/domain/target.ts';
import { usesSasl } from '../target.ts';
import { answerError } from './answers.ts';
import { toFencepostError, ifPresent } from './errors.ts';
import { JuteReader, JuteWriter } from './jute.ts';
import { saslLogin } from './sasl.ts';
import type { NodeStat } from './node-stat.ts';
import { noteSilence } from '../../../base/platform/silent-members.ts';

/** The credentials for resuming a session. */
export interface SessionIdentity {
  readonly id: bigint;
  readonly password: Buffer;
}

/** A watch notification. Only tree watches fire more than once. */
export interface WatchEvent {
  readonly type: 'created' | 'deleted' | 'changed' | 'children';
  readonly path: string;
}

/** An ephemeral node ends with its session. A sequential one is numbered by its parent. */
export type CreateMode = 'persistent' | 'ephemeral' | 'ephemeral-sequential';

const createFlags: Readonly<Record<CreateMode, number>> = {
  persistent: 0,
  ephemeral: 1,
  'ephemeral-sequential': 3,
};

/** Opcodes, also used to decode requests on the wire. */
export const operations = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  auth: 100,
  addWatch: 106,
  closeSession: -11,
} as const;

/** Reserved xids. A connect request has no xid, and its first field is 0. */
const fixedXids = { watchEvent: -1, ping: -2, auth: -4 } as const;

const eventTypes: Readonly<Record<number, WatchEvent['type']>> = {
  1: 'created',
  2: 'deleted',
  3: 'changed',
  4: 'children',
};

interface Pending {
  readonly xid: number;
  readonly path: string;
  readonly timer: NodeJS.Timeout;
  readonly resolve: (reader: JuteReader) => void;
  readonly reject: (error: unknown) => void;
}

export interface LeanOptions {
  readonly target: Target;
  readonly member: Endpoint;
  readonly session: SessionIdentity;
  /** Session timeout that the server granted, in ms. */
  readonly sessionTimeoutMs: number;
  /** Highest transaction seen on an earlier connection of the session. */
  readonly lastZxid: bigint;
  /** A request that times out closes the connection. */
  readonly requestTimeoutMs: number;
}

/** Paths are relative to the target's chroot. Failed calls reject with a FencepostError. */
export class LeanConnection {
  readonly session: SessionIdentity;
  readonly sessionTimeoutMs: number;
  readonly #socket: Socket;
  readonly #options: LeanOptions;
  readonly #chroot: string;
  readonly #pending: Pending[] = [];
  readonly #eventListeners: ((event: WatchEvent) => void)[] = [];
  readonly #closeListeners: ((byUs: boolean) => void)[] = [];
  #xid = 0;
  #lastZxid: bigint;
  #over: string | undefined;

  /** @param socket a socket that has completed the connect handshake */
  constructor(socket: Socket, options: LeanOptions) {
    this.#socket = socket;
    this.#options = options;
    this.session = options.session;
    this.sessionTimeoutMs = options.sessionTimeoutMs;
    this.#chroot = chrootOf(options.target);
    this.#lastZxid = options.lastZxid;
    socket.on('close', () => {
      this.#end('the server closed the connection', false);
    });
  }

  get member(): Endpoint {
    return this.#options.member;
  }

  get closed(): boolean {
    return this.#over !== undefined;
  }

  /** The highest zxid that this session has seen. */
  get lastZxid(): bigint {
    return this.#lastZxid;
  }

  onEvent(listener: (event: WatchEvent) => void): void {
    this.#eventListeners.push(listener);
  }

  /** The listener is called once. `byUs` means a local close, as by `drop` or a timeout. */
  onClosed(listener: (byUs: boolean) => void): void {
    this.#closeListeners.push(listener);
  }

  /** @returns the node's path, including any sequence number */
  async create(path: string, data: Uint8Array, mode: CreateMode): Promise<string> {
    const reply = await this.#request(operations.create, path, (body) => {
      body.bytes(data);
      // A single open ACL entry, as Curator and kazoo use.
      body.int(1).int(31).string('world').string('anyone');
      body.int(createFlags[mode]);
    });
    return this.#below(reply.string());
  }

  /** @param version -1: any */
  async remove(path: string, version: number): Promise<void> {
    await this.#request(operations.delete, path, (body) => body.int(version));
  }

  /** Returns undefined if the node does not exist. A watch then reports its creation. */
  async exists(path: string, watch = false): Promise<NodeStat | undefined> {
    const reply = this.#request(operations.exists, path, (body) => body.bool(watch));
    return (await ifPresent(reply))?.stat();
  }

  async getData(path: string, watch = false): Promise<{ data: Buffer; stat: NodeStat }> {
    const reply = await this.#request(operations.getData, path, (body) => body.bool(watch));
    return { data: reply.bytes(), stat: reply.stat() };
  }

  /** @param version -1: any */
  async setData(path: string, data: Uint8Array, version: number): Promise<NodeStat> {
    const reply = await this.#request(operations.setData, path, (body) =>
      body.bytes(data).int(version),
    );
    return reply.stat();
  }

  async getChildren(path: string, watch = false): Promise<{ children: string[]; stat: NodeStat }> {
    const reply = await this.#request(operations.getChildren2, path, (body) => body.bool(watch));
    return { children: reply.strings(), stat: reply.stat() };
  }

  /** Watches this node and its descendants until the connection closes. */
  async watchTree(path: string): Promise<void> {
    const persistentRecursive = 1;
    await this.#request(operations.addWatch, path, (body) => body.int(persistentRecursive));
  }

  /** Ensures that later reads are at least as recent as this call. */
  async sync(path: string): Promise<void> {
    await this.#request(operations.sync, path);
  }

  async ping(): Promise<void> {
    await this.#exchange(frameOf(fixedXids.ping, operations.ping), fixedXids.ping, '');
  }

  /** Pings until the connection closes. A failed ping closes it. */
  keepAlive(intervalMs = this.sessionTimeoutMs / 3): void {
    if (this.closed) return;
    const timer = setInterval(() => void this.ping().catch(() => undefined), intervalMs);
    this.onClosed(() => {
      clearInterval(timer);
    });
  }

  /** Logs in with the target's account, if it has one. Must precede all other requests. */
  async authenticate(): Promise<void> {
    const { target, requestTimeoutMs } = this.#options;
    if (usesSasl(target)) return saslLogin(this.#socket, target, requestTimeoutMs);
    const { username, password } = target;
    if (username === undefined) return;
    const frame = frameOf(fixedXids.auth, operations.auth, (body) => {
      body
        .int(0)
        .string('digest')
        .string(`${username}:${password?.reveal() ?? ''}`);
    });
    await this.#exchange(frame, fixedXids.auth, '');
  }

  /** Ends the session on the server, and with it its ephemeral nodes. */
  async closeSession(): Promise<void> {
    const xid = this.#nextXid();
    await this.#exchange(frameOf(xid, operations.closeSession), xid, '');
  }

  /** Ends the session and the connection. If the request fails, the session times out. */
  async close(): Promise<void> {
    await this.closeSession().catch(() => undefined);
    this.drop('closed');
  }

  /** Closes the connection but leaves the session to time out. Idempotent. */
  drop(reason: string): void {
    this.#end(reason);
  }

  /** Handles one frame from the server. */
  receive(frame: Buffer): void {
    try {
      this.#take(new JuteReader(frame));
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#end('the server sent a frame that could not be read');
    }
  }

  #take(reader: JuteReader): void {
    const [xid, zxid, number] = [reader.int(), reader.long(), reader.int()];
    if (xid === fixedXids.watchEvent) {
      const type = eventTypes[reader.int()];
      reader.int(); // state of the session
      const path = this.#below(reader.string());
      if (type !== undefined) for (const listener of this.#eventListeners) listener({ type, path });
      return;
    }
    if (zxid > this.#lastZxid) this.#lastZxid = zxid;
    const at = this.#pending.findIndex((one) => one.xid === xid);
    const [pending] = at === -1 ? [] : this.#pending.splice(at, 1);
    if (pending === undefined) {
      this.#end('the server sent an unexpected reply');
      return;
    }
    clearTimeout(pending.timer);
    if (number === 0) pending.resolve(reader);
    else pending.reject(answerError(number, pending.path, this.#options.target));
  }

  #nextXid(): number {
    this.#xid += 1;
    return this.#xid;
  }

  #request(
    operation: number,
    path: string,
    fill?: (body: JuteWriter) => unknown,
  ): Promise<JuteReader> {
    const xid = this.#nextXid();
    const frame = frameOf(xid, operation, (body) => {
      body.string(fullPath(this.#chroot, path));
      fill?.(body);
    });
    return this.#exchange(frame, xid, path);
  }

  #exchange(frame: Buffer, xid: number, path: string): Promise<JuteReader> {
    const { target, requestTimeoutMs } = this.#options;
    return new Promise((resolve, reject) => {
      if (this.#over !== undefined) {
        reject(toFencepostError(this.#over, path, target, 'not-sent'));
        return;
      }
      const timer = setTimeout(() => {
        noteSilence(this.member, true);
        this.#end('request timed out');
      }, requestTimeoutMs);
      this.#pending.push({ xid, path, timer, resolve, reject });
      this.#socket.write(frame);
    });
  }

  #below(path: string): string {
    return path.startsWith(this.#chroot) ? path.slice(this.#chroot.length) || '/' : path;
  }

  #end(reason: string, byUs = true): void {
    if (this.#over !== undefined) return;
    this.#over = reason;
    this.#socket.destroy();
    for (const { path, timer, reject } of this.#pending.splice(0)) {
      clearTimeout(timer);
      reject(toFencepostError(reason, path, this.#options.target, 'sent'));
    }
    for (const listener of this.#closeListeners) listener(byUs);
  }
}

function frameOf(xid: number, operation: number, fill?: (body: JuteWriter) => unknown): Buffer {
  const writer = new JuteWriter().int(xid).int(operation);
  fill?.(writer);
  return writer.frame();
}
