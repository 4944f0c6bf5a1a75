/**
 * Proxy interfaces. There is one proxy per worker and server endpoint. A proxy parses frames so
 * that it can drop exactly one, and counts bytes to prove its faults. tcp-proxy.ts implements this
 * for byte streams split by a `Framing`.
 */
import type { Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type { Endpoint } from '../../base/domain/target.ts';
import type { Tap, TapOutput } from './tap.ts';
import type { Framing } from './framing.ts';
import type { WorkerTls } from './tls.ts';
import type { Listener } from './listen.ts';

/** `to-server`: requests. `to-worker`: replies. */
export type Direction = 'to-server' | 'to-worker';

export interface DirectionCounters {
  readonly bytesIn: number;
  readonly bytesForwarded: number;
  readonly bytesDropped: number;
  readonly framesIn: number;
  readonly framesDropped: number;
}

/**
 * Drops exactly one request or reply. If clients match replies by order (Redis, ZooKeeper), later
 * replies on that connection are dropped too, so that none is mistaken for the missing one. New
 * connections are unaffected.
 */
export interface DropRule {
  /** A dropped request never reaches the server; a dropped reply's request did. */
  readonly what: 'request' | 'reply';
  /**
   * Matches only requests that the protocol's `wire` classifies as this action. A redirect is never
   * dropped, because the worker resends the request to the other server.
   */
  readonly action: 'acquire' | 'confirm' | 'renew' | 'release' | 'write' | undefined;
  /** Which match to drop, counted from 1 after arming. */
  readonly nth: number;
}

export type RequestAction = NonNullable<DropRule['action']>;

/** The exchange that a rule hit. */
export interface Dropped {
  readonly requestBytesForwarded: number;
  readonly replyBytesReceived: number;
  readonly replyBytesForwarded: number;
}

export interface ArmedDrop {
  /** Resolves when the rule fires, or with undefined after `disarm` or close. */
  readonly hit: Promise<Dropped | undefined>;
  disarm(): void;
}

export interface WorkerProxy extends Listener {
  readonly name: string;
  readonly upstream: Endpoint;
  arm(rule: DropRule): ArmedDrop;
  /** Drops all bytes of one direction, or both, until healed. Connections stay open; new ones connect. */
  cut(direction: Direction | 'both'): void;
  /** Adds a delay to every frame of one direction; 0 ends it. Order is kept. */
  delay(direction: Direction, delayMs: number): void;
  /**
   * Closes the server side of every open connection. The worker side stays open and accepts writes
   * until `closeHalves`. New connections are unaffected.
   * @returns the number of connections affected
   */
  halve(): number;
  /** Counts half-open connections. `closed` excludes those that the worker closed itself. */
  halves(): { readonly open: number; readonly closed: number };
  closeHalves(): void;
  /** Ends cuts and delays. Closes connections that lost bytes, because they are out of sync. */
  heal(): void;
  counters(direction: Direction): DirectionCounters;
  /** Local addresses of the upstream connections, which the server should list as its clients. */
  upstreamAddresses(): readonly string[];
  /** Those of every TCP connection so far. A server that was cut off still lists one that has closed. */
  readonly usedAddresses: ReadonlySet<string>;
}

/** A proxy to the lock service. Probes use a second port with the same faults. */
export interface ServiceProxy extends WorkerProxy {
  readonly probeEndpoint: Endpoint;
  /** Bytes received on the worker's own connections. `counters` includes the probes. */
  workerBytes(direction: Direction): number;
}

/** Changes the replies of one connection. Both methods take one whole frame. */
export interface ReplyRewriter {
  sent(request: Buffer): void;
  rewrite(reply: Buffer): Buffer;
}

export interface TcpProxyOptions {
  /** For evidence, e.g. `A to redis`. */
  readonly name: string;
  readonly upstream: Endpoint;
  /** TLS to the server. Undefined means plaintext. */
  readonly tls: ConnectionOptions | undefined;
  /** TLS to the worker. Undefined means plaintext on loopback. */
  readonly workerTls?: Pick<WorkerTls, 'cert' | 'key'> | undefined;
  /** For a protocol that starts TLS itself. Returns the socket on which the traffic is not encrypted. */
  readonly acceptClient?: ((client: Socket) => Promise<Socket>) | undefined;
  readonly framing: Framing;
  readonly newRewriter?: (() => ReplyRewriter) | undefined;
  /** Decodes and valves the frames of a connection that no fault dropped. */
  readonly tap?: (output: TapOutput) => Tap;
  /** Classifies a request. Returns undefined for handshakes, pings and reads. */
  readonly requestAction: (frame: Uint8Array) => RequestAction | undefined;
}
