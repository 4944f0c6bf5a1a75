/** Protocol-independent view of the requests that a program sends through a proxy. */
import type { Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type { Listener } from './listen.ts';
import type { SplitCommit } from './split-commit.ts';
import type { Endpoint } from '../../base/domain/target.ts';
import type { DataAccess, ReadContent, RowScope, SqlRequestFacts, WriteEffect } from './facts.ts';

/**
 * - `read`: known not to change data
 * - `write`: may change data; the default for anything unrecognized
 * - `control`: connection setup, keepalives, and commands that are only queued
 */
export type RequestEffect = 'read' | 'write' | 'control';

export interface WireRequest {
  /** The request without values or credentials. It is the same in every run, and safe to store. */
  readonly text: string;
  readonly effect: RequestEffect;
  /** Absent if the codec cannot tell. */
  readonly access?: DataAccess;
  readonly sql?: SqlRequestFacts;
  /** Database: by the server's default and the connection's settings, it reads under READ COMMITTED. */
  readonly readsLatest?: boolean;
  /** Database: by the connection's settings, a plain read may see an uncommitted write, or wait for it. */
  readonly meetsUncommitted?: boolean;
  /** Database: reads the rows that it addresses, with their values. Never stored. */
  readonly rows?: (() => readonly RowScope[]) | undefined;
  /** Database: if it is one UPDATE, reads the value that this column has in all its rows. Never stored. */
  readonly updatedKey?: ((column: string) => string | undefined) | undefined;
  /** Database: its statements as they were sent, with their comments. Never stored. */
  readonly statements?: readonly string[];
  /**
   * Database: set if the proxy can hold the commit with which it ends outside a transaction.
   * - `only`: none of its writes is visible before that
   * - `last`: it may also commit earlier, as a procedure can
   */
  readonly ownCommit?: 'only' | 'last' | undefined;
  /** Its reply may not show whether it wrote anything. */
  readonly unreported?: boolean;
  /** Lock service: the records that the request names, in the notation of its `LockStore`. */
  readonly records?: readonly string[];
  /** Lock service: the exact keys of a write, where a record stands for a whole queue. A name that the server will choose is its parent with a slash. */
  readonly keys?: readonly string[];
  /** Lock service: it can change no record other than those that it names. */
  readonly confined?: boolean;
  /** Lock service: arguments that may be an owner token. Never stored. */
  readonly tokens?: readonly string[];
  /** The write replaces any existing value, so it is unlikely to acquire a lock. */
  readonly unconditional?: boolean;
  /** It creates a node that outlasts the client's session. */
  readonly isPersistent?: true;
  /** It writes only a record that exists, so it is no acquire. */
  readonly onlyReplaces?: boolean;
  /** The `path` of each entry that it can remove. By default, it can remove any entry of its records. */
  readonly removes?: readonly string[];
  /**
   * Whether the write depends on the state of its record. By default, it does.
   * - `none`: it does not, or only as a counter does
   * - `hidden`: it is a script or a watched transaction, which may also write records that it does not name
   */
  readonly condition?: 'none' | 'hidden' | undefined;
  /** Independent servers: the same request, which the client sent to another server first. */
  readonly copyOf?: WireRequest;
  /** A control request that renews a lease or a session. */
  readonly keepalive?: boolean;
  /** A control request with which a lock client gets a lease, or asks to be notified. */
  readonly opens?: 'lease' | 'subscription';
  /** The server may delay the reply until another client acts. */
  readonly blocking?: boolean;
  /** It waits until replicas have confirmed the client's writes. */
  readonly awaitsReplicas?: boolean;
  /** It neither reads nor changes stored data: it publishes a message, or asks about the server. */
  readonly usesNoData?: boolean;
  /** Database: it only begins or ends a transaction, locks rows, or changes a setting. */
  readonly transactional?: boolean;
  /** It prepares or checks the session: a setting, a catalog query or a health check. */
  readonly setup?: boolean;
  /** Database: the server's ID of the connection. */
  readonly backendId?: number | undefined;
  /**
   * Database: the statement and its values, without the ID of a prepared statement, as returned by
   * `boundedPayloads`. Never stored.
   */
  readonly payloads?: readonly Buffer[];
  /** HTTP: what identifies a duplicate. Never stored. */
  readonly http?: HttpRequestFacts;
}

export interface HttpRequestFacts {
  readonly method: string;
  /** Without the query string. */
  readonly path: string;
  /** Digest of the method, URL and body. */
  readonly digest: string;
  /** The body as UTF-8 text. Undefined if it is longer than `maxKeptBytes`. */
  readonly body?: string | undefined;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
}

/** An etcd lease or a ZooKeeper session. */
export interface LockSession {
  readonly id: bigint;
  readonly timeoutMs: number;
  readonly password?: Buffer;
}

export interface WireReply {
  /** Such as `1 row` or `status 409`. Contains no data. */
  readonly text: string;
  /**
   * - `rejected`: the request had no effect
   * - `resend`: the server asks for the same request in another form (NOSCRIPT) or place (MOVED)
   */
  readonly status: 'accepted' | 'rejected' | 'resend';
  /** The server answered with an error, and not with a result. */
  readonly isError?: true;
  /** It found no row or value. A statement is then rejected, although it has not failed. */
  readonly isEmpty?: boolean;
  /** Database: set if the request only read, and left nothing in the session. Never stored. */
  readonly content?: ReadContent | undefined;
  /** Before any rollback. By default, a write that was accepted `wrote`, and all else `wrote-nothing`. */
  readonly effect?: WriteEffect;
  /** Database: set if it committed a transaction. It has the requests whose writes became durable. */
  readonly committed?: readonly WireRequest[] | undefined;
  /** Database: the error means that a lock was busy, or that the server ended a deadlock. */
  readonly refusal?: 'lock' | 'deadlock' | undefined;
  /** Database: the error means that the transaction had no place in a serial order. */
  readonly failsToSerialize?: boolean;
  /** Database: the connection is still in a transaction. */
  readonly uncommitted?: boolean;
  /** It is the error that the valve asked for with `fails`. The request was not executed. */
  readonly injected?: boolean;
  /** HTTP: the path at which the client must repeat the request. Never stored. */
  readonly movedTo?: string;
  /** The key that the request created under a name that the server chose. Never stored. */
  readonly createdKey?: string;
  /** The session that this reply granted. */
  readonly session?: LockSession;
}

/** Bytes from the client. */
export interface ClientFrame {
  readonly bytes: Buffer;
  /** Absent if the frame has no reply of its own. */
  readonly request?: WireRequest;
  /** It subscribes to notifications or, if false, ends a subscription. */
  readonly subscribes?: boolean;
  /**
   * Returns bytes to send instead, which do not execute the request. The codec turns their reply into
   * the injected error. Absent if the request cannot fail on a connection that stays usable.
   */
  readonly fail?: (() => Buffer) | undefined;
  /**
   * For a request with `ownCommit`, once all earlier ones are answered. The codec then expects the
   * replies to the result. Undefined if a transaction is open.
   */
  readonly splitCommit?: (() => SplitCommit | undefined) | undefined;
}

/** Bytes from the server, and the requests that they complete. */
export interface ServerFrame {
  readonly bytes: Buffer;
  readonly completed: readonly (readonly [WireRequest, WireReply])[];
}

/** Unlike `Buffer.concat`, it does not copy parts that already follow each other in memory. */
export function joinBytes(parts: readonly Buffer[]): Buffer {
  const [first] = parts;
  if (first === undefined) return Buffer.alloc(0);
  let end = first.byteOffset;
  for (const { buffer, byteOffset, length } of parts) {
    if (buffer !== first.buffer || byteOffset !== end) return Buffer.concat(parts);
    end += length;
  }
  return Buffer.from(first.buffer, first.byteOffset, end - first.byteOffset);
}

export function joinFrames(frames: readonly ServerFrame[]): ServerFrame {
  return {
    bytes: joinBytes(frames.map(({ bytes }) => bytes)),
    completed: frames.flatMap(({ completed }) => completed),
  };
}

/** Decodes one connection, or one gRPC call. It buffers incomplete frames. */
export interface WireCodec {
  /** The server executes the requests of a connection one by one, and always replies. */
  readonly serial: boolean;
  /** Decodes each frame when it is taken, because the failure of one can change the next. */
  fromClient(chunk: Buffer): Iterable<ClientFrame>;
  fromServer(chunk: Buffer): readonly ServerFrame[];
}

/** Tells a proxy to close the client's connection instead of delivering a reply. */
export interface ReplyLoss {
  /** Called once it has done so. */
  onClosed(): void;
}

/** Reports the reply, or `undefined` if the connection closed first. The proxy waits for it. */
export type CompleteRequest = (reply: WireReply | undefined) => Promise<ReplyLoss | undefined>;

/** Has the server execute a request without committing it. @returns false if nothing was executed */
export type ExecuteUncommitted = () => Promise<boolean>;

/** What a proxy knows about a request, apart from its content. */
export interface Arrival {
  /** Set if the client's later requests on it must wait for this one. */
  readonly connection?: Socket | undefined;
  /** The client sent it before an earlier request there was answered. */
  readonly isPipelined?: boolean;
  /** If the valve calls it, only the commit is left to forward. */
  readonly execute?: ExecuteUncommitted | undefined;
}

/** Decides when the requests of one proxy are forwarded. No method rejects. */
export interface RequestValve {
  /** Resolves when the request may be forwarded, or with `undefined` if it must be dropped. */
  admit(request: WireRequest, arrival?: Arrival): Promise<CompleteRequest | undefined>;
  /**
   * Called after `admit`. If true, the request is not executed, and its reply is an error. Only etcd
   * can fail a control request. The other proxies execute it, and its reply is not `injected`.
   */
  fails?(request: WireRequest): boolean;
  /**
   * Called for a dropped request that was admitted with its connection.
   * @returns a function that is told of the later requests there, none of which is forwarded
   */
  queueBehind?(request: WireRequest): ((later: WireRequest) => void) | undefined;
  /**
   * Called after the reply to a blocking request. If true, the client does not get that reply, and the
   * request is admitted again.
   */
  repeats?(request: WireRequest): boolean;
  /** Resolves when the client may receive what the server has sent, or learn that it has closed. */
  untilReachable?(): Promise<void>;
  /** Reports a connection of the client, possibly more than once. */
  connected?(client: Socket): void;
  /** Resolves when a subscription may be forwarded. With a loss, its connection is closed instead. */
  subscribing?(client: Socket): Promise<ReplyLoss | undefined>;
  unsubscribing?(client: Socket): void;
  /** Reports traffic that could not be decoded. */
  undecodable(reason: string): void;
  /** Reports a message of more than `maxMessageBytes`. It is not forwarded. */
  oversized?(what: 'request' | 'reply'): void;
}

/** Lets a codec rewrite the addresses that servers announce, so that a client stays on its proxies. */
export interface ProxyRoutes {
  /** The server behind this proxy. */
  readonly server: Endpoint;
  /** The same client's proxy to a server, if it has one. */
  readonly proxyOf: (announced: Endpoint) => Endpoint | undefined;
}

/** Starts a proxy that decodes every request to `server` and passes it to `valve`. */
export type OpenWireProxy = (
  server: { readonly endpoint: Endpoint; readonly tls?: ConnectionOptions | undefined },
  valve: RequestValve,
  routes?: ProxyRoutes,
) => Promise<Listener>;

/** Passes every request at once, and records none. */
export const openValve: RequestValve = {
  admit: () => Promise.resolve(() => Promise.resolve(undefined)),
  undecodable: () => undefined,
};
