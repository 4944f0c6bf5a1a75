/** An HTTP/1.1 proxy that passes each request through a valve, to a server or to a stub. */
import * as http from 'node:http';
import * as https from 'node:https';
import { isIP, type Socket } from 'node:net';
import { Readable, Transform } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { ConnectionOptions } from 'node:tls';
import { systemCode } from '../../base/domain/errors.ts';
import { endToEnd } from './headers.ts';
import { hostFor, locationFor } from './http-addresses.ts';
import {
  describeHttpRequest,
  httpReply,
  pathOf,
  readBody,
  redirectsWrite,
  type HttpBody,
} from './http-wire.ts';
import { injectedMessage, injectedReply } from './injected-error.ts';
import type { PeerRule } from '../../base/platform/processes/local-peers.ts';
import { listenOnLoopback, type Listener } from './listen.ts';
import { maskName } from './mask.ts';
import { ignoreErrors } from './relay.ts';
import { relayWebSocket } from './websocket.ts';
import type { CompleteRequest, ReplyLoss, RequestValve, WireReply, WireRequest } from './wire.ts';

export interface StubResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** One call of an API that is carried over HTTP. */
export interface ApiCall {
  readonly request: WireRequest;
  /** Decodes, and may rewrite, the whole body of a reply with status 200. Absent for a stream. */
  readonly decodeReply?: ((body: Buffer) => DecodedReply) | undefined;
  /** The proxy gives this answer itself. */
  readonly answer?: StubResponse | undefined;
  /** The server does not receive them. */
  readonly omittedHeaders?: readonly string[] | undefined;
}

export interface DecodedReply {
  readonly body: Buffer;
  readonly reply: WireReply;
}

export interface HttpProxyOptions extends PeerRule {
  readonly upstream: URL | StubResponse;
  readonly tls?: ConnectionOptions | undefined;
  readonly valve: RequestValve;
  /** For an API that is carried over HTTP. By default, the method and path describe a request. */
  readonly decode?: (path: string, body: Buffer) => ApiCall;
}

/** The body has the form of an error from etcd's gateway, where 14 means UNAVAILABLE. */
const injectedResponse: StubResponse = {
  status: 503,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ error: injectedMessage, code: 14, message: injectedMessage }),
};

export async function startHttpProxy(options: HttpProxyOptions): Promise<Listener> {
  const aborts = new Set<AbortController>();
  // A paused client can be silent for a whole lease.
  const timeouts = { requestTimeout: 0, headersTimeout: 0, keepAliveTimeout: 0 };
  const serve = (
    request: http.IncomingMessage,
    response: http.ServerResponse,
    upgrades = false,
  ): void => {
    const abort = new AbortController();
    aborts.add(abort);
    void relay({ request, response, upgrades, signal: abort.signal }, options)
      .catch(() => response.destroy())
      .finally(() => aborts.delete(abort));
  };
  const server = http.createServer(timeouts, serve);
  server.on('upgrade', (request: http.IncomingMessage, socket: Socket, rest: Buffer) => {
    socket.unshift(rest);
    if (request.headers.upgrade?.toLowerCase() === 'websocket') {
      serve(request, lastResponse(request, ignoreErrors(socket)), true);
      return;
    }
    // Declines an offer such as h2c: the server parses the request again without it.
    socket.unshift(headWithoutUpgrade(request));
    server.emit('connection', socket);
  });
  server.on('clientError', (error, socket) => {
    if (/^HPE_(?:INVALID_METHOD|PAUSED_H2)/.test(systemCode(error, ''))) {
      options.valve.undecodable('it is not plain HTTP/1.1');
    }
    socket.destroy();
  });
  const listener = await listenOnLoopback(server, { admitsDeparted: options.admitsDeparted });
  return {
    ...listener,
    close() {
      for (const abort of aborts) abort.abort();
      return listener.close();
    },
  };
}

/** A response on a socket that the HTTP server has given up. */
function lastResponse(request: http.IncomingMessage, socket: Socket): http.ServerResponse {
  const response = new http.ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  return response.once('finish', () => socket.end());
}

function headWithoutUpgrade({
  method = '',
  url = '',
  httpVersion,
  rawHeaders,
}: http.IncomingMessage): Buffer {
  const lines = rawHeaders.flatMap((name, at) =>
    at % 2 === 1 || /^(?:upgrade|http2-settings)$/i.test(name)
      ? []
      : `${name}: ${rawHeaders[at + 1] ?? ''}`,
  );
  return Buffer.from(
    [`${method} ${url} HTTP/${httpVersion}`, ...lines, '', ''].join('\r\n'),
    'latin1',
  );
}

interface Call {
  readonly request: http.IncomingMessage;
  readonly response: http.ServerResponse;
  /** The request opens a WebSocket. */
  readonly upgrades: boolean;
  readonly signal: AbortSignal;
}

async function relay(call: Call, options: HttpProxyOptions): Promise<void> {
  const { request, response } = call;
  const { upstream, valve, tls } = options;
  valve.connected?.(request.socket);
  const body = await readBody(request, upstream instanceof URL);
  if (body === undefined) {
    valve.oversized?.('request');
    response.destroy();
    return;
  }
  const api = apiCallOf(request, body, options);
  const { request: decoded = describeHttpRequest(request, body), answer: source = upstream } = api;
  const complete = await valve.admit(decoded);
  if (complete === undefined) response.destroy();
  else if (valve.fails?.(decoded) === true)
    answer(response, injectedResponse, await complete(injectedReply));
  else if (source instanceof URL)
    await forward(call, body, { ...api, upstream: source, tls, valve }, complete);
  else answer(response, source, await complete(httpReply(source.status)));
}

function apiCallOf(
  { url = '/' }: http.IncomingMessage,
  { chunks }: HttpBody,
  { decode }: HttpProxyOptions,
): Partial<ApiCall> {
  return decode?.(url, Buffer.concat(chunks)) ?? {};
}

function answer(
  response: http.ServerResponse,
  { status, headers, body }: StubResponse,
  loss: ReplyLoss | undefined,
): void {
  if (dropReply(loss, response)) return;
  response.statusCode = status;
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
  response.end(body);
}

interface Route
  extends Pick<HttpProxyOptions, 'tls' | 'valve'>, Pick<ApiCall, 'decodeReply' | 'omittedHeaders'> {
  readonly upstream: URL;
}

async function forward(
  call: Call,
  body: HttpBody,
  route: Route,
  complete: CompleteRequest,
): Promise<void> {
  const { request, response } = call;
  const { reply, decoded } = await receive(call, body, route).catch(async (error: unknown) => {
    await complete(undefined);
    throw error;
  });
  const { statusCode: status = 502, headers } = reply;
  const location =
    headers.location === undefined
      ? undefined
      : locationFor(headers.location, request, route.upstream);
  const escapes = location?.leavesProxy === true && redirectsWrite(request, status);
  if (escapes)
    route.valve.undecodable(
      `a write was redirected to ${location.url.origin}, which is not the "url" of the dependency`,
    );
  const loss = await complete(decoded.reply ?? httpReply(status, location?.url));
  if (dropReply(loss, response) || escapes) {
    reply.socket.destroy();
    response.destroy();
  } else if (status === 101) {
    response.writeHead(status, headers).flushHeaders();
    await relayWebSocket(request.socket, reply.socket, maskName(pathOf(request)), route.valve);
  } else {
    if (location !== undefined) headers.location = location.header;
    await deliver(reply, decoded.body, response, route.valve);
  }
}

/** @param body replaces that of `reply` */
function deliver(
  reply: http.IncomingMessage,
  body: Buffer | undefined,
  response: http.ServerResponse,
  valve: RequestValve,
): Promise<void> {
  response.writeHead(reply.statusCode ?? 502, {
    ...endToEnd(reply.headers),
    ...(body && { 'content-length': body.length }),
  });
  return pipeline(body ? Readable.from([body]) : reply, whileReachable(valve), response);
}

/** A partition also holds the events of a stream that was opened before it. */
function whileReachable(valve: RequestValve): Transform {
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      void Promise.resolve(valve.untilReachable?.()).then(() => {
        done(null, chunk);
      });
    },
  });
}

async function receive(
  call: Call,
  body: HttpBody,
  route: Route,
): Promise<{ reply: http.IncomingMessage; decoded: Partial<DecodedReply> }> {
  const reply = await send(call, body, route);
  if (route.decodeReply === undefined || reply.statusCode !== 200) return { reply, decoded: {} };
  return { reply, decoded: route.decodeReply(await buffer(reply)) };
}

function send(
  { request, upgrades, signal }: Call,
  { chunks, bytes }: HttpBody,
  { upstream, tls, omittedHeaders }: Route,
): Promise<http.IncomingMessage> {
  return new Promise((resolve, reject) => {
    const sent = (upstream.protocol === 'https:' ? https : http)
      .request(upstream.origin, {
        // By default, Node checks the certificate against the Host header.
        servername: isIP(upstream.hostname.replace(/^\[|\]$/g, '')) === 0 ? upstream.hostname : '',
        ...tls,
        method: request.method,
        path: request.url,
        headers: {
          ...endToEnd(request.headers, omittedHeaders),
          host: hostFor(request, upstream),
          ...(upgrades && { connection: 'Upgrade' }),
          ...(bytes > 0 && { 'content-length': bytes }),
        },
        agent: false,
        signal,
      })
      .on('error', reject)
      .on('response', resolve)
      .on('upgrade', (reply, socket, rest) => {
        ignoreErrors(socket).unshift(rest);
        resolve(reply);
      });
    for (const chunk of chunks) sent.write(chunk);
    sent.end();
  });
}

/** Closes the connection if the valve requires the reply to be lost. @returns whether it did */
function dropReply(loss: ReplyLoss | undefined, response: http.ServerResponse): boolean {
  if (loss === undefined) return false;
  response.destroy();
  loss.onClosed();
  return true;
}
