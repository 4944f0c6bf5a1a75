/**
 * A worker's proxy for gRPC (etcd). Dropping TCP bytes would break HPACK and flow control, so it
 * terminates HTTP/2 on both sides. Each message is a frame that can be counted, delayed or dropped
 * without closing the connection. Headers and trailers are forwarded with their messages. There is
 * no backpressure, because lock messages are small.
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
import { displayEndpoint } from '../../base/domain/target.ts';
import { endToEnd } from './headers.ts';
import { injectedMessage } from './injected-error.ts';
import { listenOnLoopback } from './listen.ts';
import type { Tap, TapOutput } from './tap.ts';
import { grpcSplitter, type RequestFrame } from './framing.ts';
import { ProxyFaults, type ProxiedExchange } from './proxy-faults.ts';
import type { Direction, RequestAction, TcpProxyOptions, WorkerProxy } from './proxy.ts';
import { workerProxy } from './worker-proxy.ts';

export interface Http2RelayOptions extends Pick<
  TcpProxyOptions,
  'name' | 'upstream' | 'tls' | 'workerTls'
> {
  /** Classifies a request. Returns undefined for handshakes, watches and reads. */
  readonly requestAction: (request: RequestFrame) => RequestAction | undefined;
  /** Decodes and valves the messages of a call that no fault dropped. */
  readonly tap?: (output: TapOutput, path: string) => Tap;
  /** The message with which the relay answers such a call itself. */
  readonly answer?: ((path: string) => Buffer | undefined) | undefined;
  /** The server does not receive them. */
  readonly omittedHeaders?: readonly string[] | undefined;
}

/** Listens on a free port of 127.0.0.1. */
export async function startHttp2Relay(
  options: Http2RelayOptions,
  faults = new ProxyFaults(),
): Promise<WorkerProxy> {
  const sessions = new Set<RelaySession>();
  const { workerTls } = options;
  const server = workerTls === undefined ? createServer() : createSecureServer({ ...workerTls });
  // `session.socket` cannot be destroyed, so keep the raw socket. Its session starts in the same
  // event.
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
  return workerProxy(options, await listenOnLoopback(server), faults, sessions);
}

/** A worker connection and its upstream connection. */
class RelaySession {
  readonly client: Socket;
  readonly #worker: ServerHttp2Session;
  readonly #server: ClientHttp2Session;
  /** A cut dropped data, so the two ends are out of sync. */
  outOfStep = false;
  /** Nothing more is forwarded to the worker. */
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
    // Errors are handled by the `close` event that follows.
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
      const path = String(headers[constants.HTTP2_HEADER_PATH]);
      const answer = options.answer?.(path);
      if (answer !== undefined) {
        answerCall(stream, answer);
        return;
      }
      const call = this.#server.request(endToEnd(headers, options.omittedHeaders), {
        endStream: false,
      });
      new RelayCall(stream, call, path, options, faults, this);
    });
  }

  get upstreamAddress(): string | undefined {
    const { socket } = this.#server;
    if (this.#server.destroyed || socket.localAddress === undefined) return undefined;
    return displayEndpoint({ host: socket.localAddress, port: socket.localPort ?? 0 });
  }

  /** See `ProxyConnection.halve`. */
  halve(): boolean {
    if (this.halved || this.#server.destroyed) return false;
    this.halved = true;
    this.#server.destroy();
    return true;
  }

  /** Whether only the worker side is open. */
  get isHalf(): boolean {
    return this.halved && !this.#worker.destroyed;
  }

  destroy(): void {
    this.#worker.destroy();
    this.#server.destroy();
  }
}

function answerCall(stream: ServerHttp2Stream, message: Buffer): void {
  stream.once('wantTrailers', () => {
    stream.sendTrailers({ 'grpc-status': '0' });
  });
  stream.resume().respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.end(message);
}

/** A delay also applies to closing a connection. */
function afterDelay(delayMs: number, act: () => void): void {
  if (delayMs === 0) act();
  else setTimeout(act, delayMs);
}

const grpcError = { text: 'error', status: 'rejected', isError: true } as const;
/** UNAVAILABLE. */
const injectedStatus = { 'grpc-status': '14', 'grpc-message': injectedMessage };

/** Relays the messages of one gRPC call in order, and applies faults to each. */
class RelayCall {
  readonly #worker: ServerHttp2Stream;
  readonly #server: ClientHttp2Stream;
  readonly #faults: ProxyFaults;
  readonly #session: Pick<RelaySession, 'halved' | 'outOfStep'>;
  readonly #tap: Tap | undefined;
  readonly #exchanges: ProxiedExchange[] = [];
  readonly #order: Record<Direction, Promise<void>> = {
    'to-server': Promise.resolve(),
    'to-worker': Promise.resolve(),
  };
  /** A message was dropped, so the call sends nothing more to the worker. */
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
      {
        client: session.client,
        toServer: writeTo(server),
        toClient: writeTo(worker),
        failCall: () => {
          this.#fail();
        },
      },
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
      // Cancel the call, so that the server does not reply to an empty request.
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

  /** Cancels the call on the server, and ends it with an error for the worker. */
  #fail(): void {
    this.#toWorker(0, () => {
      this.#trailers = injectedStatus;
      if (this.#worker.headersSent) this.#worker.end();
      else
        this.#worker.respond(
          { 'content-type': 'application/grpc', ...injectedStatus },
          { endStream: true },
        );
    });
    this.#mute = true;
    this.#server.close(constants.NGHTTP2_CANCEL);
  }

  #takeReplies(): void {
    const splitter = grpcSplitter();
    this.#server.on('response', (headers, flags) => {
      // An error response has no message: its headers carry the status and end the call.
      const whole = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
      if (whole) this.#refusal(headers);
      else
        this.#toWorker(0, () => {
          this.#worker.respond(endToEnd(headers), { waitForTrailers: true });
        });
    });
    this.#server.on('trailers', (trailers: IncomingHttpHeaders) => {
      if (!this.#mute) this.#trailers = trailers;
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

  /** Forwards to the worker, unless a cut or a drop applies. */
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

  /** A dropped message ends one call. A cut affects the whole connection. */
  #drop(direction: Direction, bytes: number, cut: boolean): void {
    this.#faults.dropped(direction, bytes);
    if (cut) this.#session.outOfStep = true;
  }

  /** Runs actions in arrival order, each after its own delay. */
  #inOrder(direction: Direction, act: () => unknown): void {
    const due = performance.now() + this.#faults.delayMs(direction);
    this.#order[direction] = this.#order[direction].then(async () => {
      const leftMs = due - performance.now();
      if (leftMs > 0) await sleep(leftMs);
      await act();
    });
  }
}
