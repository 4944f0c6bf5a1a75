/**
 * A worker's proxy for gRPC (etcd). Splicing TCP would break HPACK and flow control, so it speaks
 * HTTP/2 on both sides and passes messages on one by one: a message is a frame to be counted,
 * delayed, or dropped, and the connection lives on when one is. Headers and trailers travel with
 * the messages they belong to. Meant for the small messages of lock traffic: it does not push back.
 */
import {
  connect,
  constants,
  createSecureServer,
  createServer,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { displayEndpoint } from '../domain/target.ts';
import { endToEnd } from './headers.ts';
import { listenOnLoopback } from './listen.ts';
import type { Tap, TapOutput } from './tap.ts';
import { grpcSplitter, type RequestFrame } from './framing.ts';
import { Halves } from './half-open.ts';
import { ProxyFaults, type Exchange } from './proxy-faults.ts';
import type { Direction, RequestAction, TcpProxyOptions, WorkerProxy } from './proxy.ts';

export interface Http2RelayOptions extends Pick<
  TcpProxyOptions,
  'name' | 'upstream' | 'tls' | 'workerTls' | 'originNs'
> {
  /** Which operation a request message carries out; undefined for handshakes, watches, reads. */
  readonly requestAction: (request: RequestFrame) => RequestAction | undefined;
  /** Decodes and gates the messages of a call that no fault dropped. */
  readonly tap?: (output: TapOutput, path: string) => Tap;
}

/** Listens on a free port of 127.0.0.1. */
export async function startHttp2Relay(
  options: Http2RelayOptions,
  faults = new ProxyFaults(options.name, options.originNs),
): Promise<WorkerProxy> {
  const sessions = new Set<RelaySession>();
  const halves = new Halves(sessions);
  const { workerTls } = options;
  const server = workerTls === undefined ? createServer() : createSecureServer({ ...workerTls });
  // A session does not let its socket be destroyed. It begins in the event that accepts the socket.
  let socket: Socket;
  server.prependListener(
    workerTls === undefined ? 'connection' : 'secureConnection',
    (accepted: Socket) => (socket = accepted),
  );
  server.on('session', (worker: ServerHttp2Session) => {
    const session = new RelaySession(worker, socket, options, faults);
    sessions.add(session);
    worker.once('close', () => sessions.delete(session));
  });
  const listener = await listenOnLoopback(server);
  return {
    name: options.name,
    endpoint: listener.endpoint,
    upstream: options.upstream,
    arm: (rule) => faults.arm(rule),
    cut(direction) {
      faults.cut(direction);
    },
    delay(direction, delayMs) {
      faults.delay(direction, delayMs);
    },
    halve: () => halves.make(),
    halves: () => halves.count(),
    closeHalves() {
      halves.close();
    },
    heal() {
      faults.heal();
      for (const session of sessions) if (session.outOfStep) session.destroy();
    },
    counters: (direction) => faults.counters(direction),
    upstreamAddresses: () => [...sessions].flatMap((session) => session.upstreamAddress ?? []),
    evidence: () => faults.evidence(),
    async close() {
      faults.close();
      for (const session of sessions) session.destroy();
      await listener.close();
    },
  };
}

/** One connection of the worker, and ours to the server for it. */
class RelaySession {
  readonly client: Socket;
  readonly #worker: ServerHttp2Session;
  readonly #server: ClientHttp2Session;
  /** Something was cut from it: its two ends no longer agree on what was said. */
  outOfStep = false;
  /** The worker is not to learn of anything any more. */
  halved = false;

  constructor(
    worker: ServerHttp2Session,
    client: Socket,
    options: Http2RelayOptions,
    faults: ProxyFaults,
  ) {
    this.client = client;
    this.#worker = worker;
    const { upstream, tls } = options;
    const scheme = tls === undefined ? 'http' : 'https';
    this.#server = connect(`${scheme}://${displayEndpoint(upstream)}`, tls ?? {});
    // The close that follows is what counts.
    worker.on('error', () => undefined);
    this.#server.on('error', () => undefined);
    worker.on('close', () => {
      afterDelay(faults.delayMs('to-server'), () => {
        this.#server.destroy();
      });
    });
    this.#server.on('close', () => {
      if (this.halved) return;
      if (faults.isCut('to-worker')) this.outOfStep = true;
      else {
        afterDelay(faults.delayMs('to-worker'), () => {
          worker.destroy();
        });
      }
    });
    worker.on('stream', (stream, headers) => {
      stream.on('error', () => undefined);
      // A call that begins during a cut never reaches the server, not even its headers.
      if (this.#server.destroyed || faults.isCut('to-server')) {
        this.outOfStep = true;
        stream.on('data', (chunk: Buffer) => {
          faults.received('to-server', chunk.length, 1);
          faults.dropped('to-server', chunk.length);
        });
        return;
      }
      const call = this.#server.request(endToEnd(headers), { endStream: false });
      new RelayCall(
        stream,
        call,
        String(headers[constants.HTTP2_HEADER_PATH]),
        options,
        faults,
        this,
      );
    });
  }

  get upstreamAddress(): string | undefined {
    const { socket } = this.#server;
    if (this.#server.destroyed || socket.localAddress === undefined) return undefined;
    return displayEndpoint({ host: socket.localAddress, port: socket.localPort ?? 0 });
  }

  /** As `ProxyConnection.halve`. */
  halve(): boolean {
    if (this.halved || this.#server.destroyed) return false;
    this.halved = true;
    this.#server.destroy();
    return true;
  }

  /** Only the worker's side of it is open. */
  get isHalf(): boolean {
    return this.halved && !this.#worker.destroyed;
  }

  destroy(): void {
    this.#worker.destroy();
    this.#server.destroy();
  }
}

/** A delay holds up the end of a connection, too. */
function afterDelay(delayMs: number, act: () => void): void {
  if (delayMs === 0) act();
  else setTimeout(act, delayMs);
}

const grpcError = { text: 'error', status: 'rejected' } as const;

/** One gRPC call: messages up and down, in order, each judged by the faults. */
class RelayCall {
  readonly #worker: ServerHttp2Stream;
  readonly #server: ClientHttp2Stream;
  readonly #faults: ProxyFaults;
  readonly #session: Pick<RelaySession, 'halved' | 'outOfStep'>;
  readonly #tap: Tap | undefined;
  readonly #exchanges: Exchange[] = [];
  readonly #order: Record<Direction, Promise<void>> = {
    'to-server': Promise.resolve(),
    'to-worker': Promise.resolve(),
  };
  /** A reply of this call was taken away: the call says nothing more to the worker. */
  #mute = false;
  #trailers: IncomingHttpHeaders | undefined;

  constructor(
    worker: ServerHttp2Stream,
    server: ClientHttp2Stream,
    path: string,
    options: Http2RelayOptions,
    faults: ProxyFaults,
    session: Pick<RelaySession, 'client' | 'halved' | 'outOfStep'>,
  ) {
    this.#worker = worker;
    this.#server = server;
    this.#faults = faults;
    this.#session = session;
    const writeTo = (stream: Writable) => (bytes: Buffer) => stream.writable && stream.write(bytes);
    this.#tap = options.tap?.(
      { client: session.client, toServer: writeTo(server), toClient: writeTo(worker) },
      path,
    );
    server.on('error', () => undefined);
    this.#takeRequests((bytes) => options.requestAction({ bytes, path }));
    this.#takeReplies();
  }

  #takeRequests(actionOf: (bytes: Uint8Array) => RequestAction | undefined): void {
    const splitter = grpcSplitter();
    this.#worker.on('data', (chunk: Buffer) => {
      const messages = splitter.push(chunk);
      this.#faults.received('to-server', chunk.length, messages.length);
      for (const message of messages) this.#request(message, actionOf(message));
    });
    this.#worker.on('end', () => {
      this.#inOrder('to-server', () => {
        if (!this.#server.destroyed) this.#server.end();
      });
    });
    this.#worker.on('close', () => {
      this.#inOrder('to-server', () => {
        if (!this.#server.closed) this.#server.close(this.#worker.rstCode);
      });
    });
  }

  #request(message: Buffer, action: RequestAction | undefined): void {
    const cut = this.#faults.isCut('to-server');
    const exchange = cut ? undefined : this.#faults.request(action);
    if (exchange === undefined) {
      this.#drop('to-server', message.length, cut);
      // The server must not answer to a call without its message.
      this.#mute = true;
      this.#server.close(constants.NGHTTP2_CANCEL);
      return;
    }
    this.#exchanges.push(exchange);
    this.#inOrder('to-server', async () => {
      if (this.#server.destroyed) {
        this.#faults.dropped('to-server', message.length);
        return;
      }
      if (this.#tap === undefined) this.#server.write(message);
      else await this.#tap.fromClient(message);
      this.#faults.forwarded('to-server', message.length);
      exchange.requestBytesForwarded = message.length;
    });
  }

  #takeReplies(): void {
    const splitter = grpcSplitter();
    this.#server.on('response', (headers, flags) => {
      // A refusal has no message: the status comes in the headers, which end the call.
      const whole = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
      if (whole) this.#refusal(headers);
      else
        this.#toWorker(0, () => {
          this.#worker.respond(endToEnd(headers), { waitForTrailers: true });
        });
    });
    this.#server.on('trailers', (trailers: IncomingHttpHeaders) => {
      this.#trailers = trailers;
    });
    this.#server.on('data', (chunk: Buffer) => {
      const messages = splitter.push(chunk);
      this.#faults.received('to-worker', chunk.length, messages.length);
      for (const message of messages) this.#reply(message);
    });
    this.#worker.on('wantTrailers', () => {
      this.#worker.sendTrailers(endToEnd(this.#trailers ?? {}));
    });
    this.#server.on('end', () => {
      this.#toWorker(0, () => this.#worker.end());
    });
    this.#server.on('close', () => {
      const { rstCode } = this.#server;
      const refusal = this.#trailers === undefined ? undefined : grpcError;
      this.#inOrder('to-worker', () => this.#tap?.serverClosed(refusal));
      if (rstCode === constants.NGHTTP2_NO_ERROR) return;
      this.#toWorker(0, () => {
        this.#worker.close(rstCode);
      });
    });
  }

  #refusal(headers: IncomingHttpHeaders): void {
    const bytes = Buffer.byteLength(JSON.stringify(headers));
    this.#faults.received('to-worker', bytes, 1);
    if (!this.#faults.reply(bytes, this.#exchanges.shift())) this.#mute = true;
    this.#inOrder('to-worker', () => this.#tap?.serverClosed(grpcError));
    this.#toWorker(bytes, () => {
      this.#worker.respond(endToEnd(headers), { endStream: true });
    });
  }

  #reply(message: Buffer): void {
    if (!this.#faults.reply(message.length, this.#exchanges.shift())) this.#mute = true;
    this.#toWorker(
      message.length,
      () => this.#tap?.fromServer(message) ?? this.#worker.write(message),
    );
  }

  /** Passes something on, unless a cut or a drop forbids it. */
  #toWorker(bytes: number, send: () => unknown): void {
    const cut = this.#faults.isCut('to-worker');
    if (cut || this.#session.halved) this.#mute = true;
    if (this.#mute) {
      if (bytes > 0) this.#drop('to-worker', bytes, cut);
      return;
    }
    this.#inOrder('to-worker', async () => {
      if (this.#worker.destroyed) {
        if (bytes > 0) this.#faults.dropped('to-worker', bytes);
        return;
      }
      await send();
      if (bytes > 0) this.#faults.forwarded('to-worker', bytes);
    });
  }

  /** A dropped message ends one call; a cut concerns the whole connection. */
  #drop(direction: Direction, bytes: number, cut: boolean): void {
    this.#faults.dropped(direction, bytes);
    if (cut) this.#session.outOfStep = true;
  }

  /** Each after its own delay, in the order in which they came. */
  #inOrder(direction: Direction, act: () => unknown): void {
    const due = performance.now() + this.#faults.delayMs(direction);
    this.#order[direction] = this.#order[direction].then(async () => {
      const leftMs = due - performance.now();
      if (leftMs > 0) await sleep(leftMs);
      await act();
    });
  }
}
