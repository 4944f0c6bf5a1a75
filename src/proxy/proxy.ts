/**
 * Proxies: one per worker and server endpoint. They know where requests and replies begin and end,
 * so that exactly one can be dropped, and count every byte, so that what they did can be proven.
 * This file is the contract; tcp-proxy.ts implements it for byte streams split by a `Framing`.
 */
import type { ConnectionOptions } from 'node:tls';
import type { Evidence } from '../domain/lock/evidence.ts';
import type { Endpoint } from '../domain/target.ts';
import type { Tap, TapOutput } from './tap.ts';
import type { Framing } from './framing.ts';
import type { WorkerTls } from './tls.ts';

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
 * Drops exactly one request or reply. Where clients take replies in order (Redis, ZooKeeper), later
 * replies on that same connection are held back too, or one would pass for the missing one; the
 * worker's next connection is untouched.
 */
export interface DropRule {
  /** A dropped request never reaches the server; a dropped reply's request did. */
  readonly what: 'request' | 'reply';
  /**
   * Only exchanges whose request is this action, as the protocol's `wire` classifies it. A reply that
   * sends the worker to another server is never the one: the request is asked again there.
   */
  readonly action: 'acquire' | 'confirm' | 'renew' | 'release' | 'write' | undefined;
  /** 1: the first that matches after arming. */
  readonly nth: number;
}

export type RequestAction = NonNullable<DropRule['action']>;

/** The exchange that a rule hit. */
export interface Dropped {
  readonly rule: DropRule;
  readonly requestBytesForwarded: number;
  readonly replyBytesReceived: number;
  readonly replyBytesForwarded: number;
  /** Monotonic ns when the frame was dropped. */
  readonly atNs: bigint;
}

export interface ArmedDrop {
  /** Settles when the rule hit; undefined after `disarm` or close. */
  readonly hit: Promise<Dropped | undefined>;
  disarm(): void;
}

export interface WorkerProxy {
  readonly name: string;
  /** What the worker connects to. */
  readonly endpoint: Endpoint;
  readonly upstream: Endpoint;
  arm(rule: DropRule): ArmedDrop;
  /** Drops all bytes of one direction, or both, until healed. Connections stay open; new ones connect. */
  cut(direction: Direction | 'both'): void;
  /** Adds a delay to every frame of one direction; 0 ends it. Order is kept. */
  delay(direction: Direction, delayMs: number): void;
  /**
   * Ends the server's side of every connection that is open now; the worker's side stays open, and
   * takes what is written to it, until `closeHalves`. New connections are whole.
   * @returns how many there were
   */
  halve(): number;
  /** How many halves are open, and how many were closed here; the worker may leave them by itself. */
  halves(): { readonly open: number; readonly closed: number };
  closeHalves(): void;
  /**
   * Ends cuts and delays. Connections that lost bytes are closed: they are out of step.
   */
  heal(): void;
  counters(direction: Direction): DirectionCounters;
  /** Local addresses of our connections to the server: what the server must see as its clients. */
  upstreamAddresses(): readonly string[];
  /** What was done so far, as proof; one entry per dropped frame, cut and delay. */
  evidence(): readonly Evidence[];
  close(): Promise<void>;
}

/** A proxy to the lock service. Our probes meet the same faults, but connect to a second port. */
export interface ServiceProxy extends WorkerProxy {
  readonly probeEndpoint: Endpoint;
  /** Bytes received on the worker's own connections. `counters` includes the probes. */
  workerBytes(direction: Direction): number;
}

export interface TcpProxyOptions {
  /** For evidence, e.g. `A to redis`. */
  readonly name: string;
  readonly upstream: Endpoint;
  /** Speak TLS to the server; undefined: clear text. */
  readonly tls: ConnectionOptions | undefined;
  /** Speak TLS to the worker; undefined: clear text, on loopback. */
  readonly workerTls?: Pick<WorkerTls, 'cert' | 'key'> | undefined;
  readonly framing: Framing;
  /** Decodes and gates the frames of a connection that no fault dropped. */
  readonly tap?: (output: TapOutput) => Tap;
  /** Which operation a request frame carries out; undefined for handshakes, pings, reads. */
  readonly requestAction: (frame: Uint8Array) => RequestAction | undefined;
  /** Monotonic ns at which the run began: times in evidence count from there. */
  readonly originNs: bigint;
}
