/** An HTTP/1.1 proxy that passes each request through a gate, to a server or to a stub. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { ConnectionOptions } from 'node:tls';
import { systemCode } from '../domain/errors.ts';
import { endToEnd } from './headers.ts';
import { injectedMessage, injectedReply } from './injected-error.ts';
import { listenOnLoopback, type Listener } from './listen.ts';
import { maskName } from './mask.ts';
import type { CompleteRequest, ReplyLoss, RequestGate, WireReply, WireRequest } from './wire.ts';

export interface StubResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface HttpProxyOptions {
  readonly upstream: URL | StubResponse;
  readonly tls?: ConnectionOptions | undefined;
  readonly gate: RequestGate;
  /** For an API that is carried over HTTP. By default, the method and path describe a request. */
  readonly describe?: (path: string, body: Buffer) => WireRequest;
}

/** The body has the form of an error from etcd's gateway, where 14 means UNAVAILABLE. */
const injectedResponse: StubResponse = {
  status: 503,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ error: injectedMessage, code: 14, message: injectedMessage }),
};

const healthPath =
  /\/_?(?:health(?:z|[-_]?check)?|(?:live|ready)z?|(?:live|readi)ness|ping)(?:\/(?:live|ready|liveness|readiness))?\/?$|^\/(?:status|up|version)\/?$/i;

export async function startHttpProxy(options: HttpProxyOptions): Promise<Listener> {
  const aborts = new Set<AbortController>();
  // A paused client can be silent for a whole lease.
  const timeouts = { requestTimeout: 0, headersTimeout: 0, keepAliveTimeout: 0 };
  const server = http.createServer(timeouts, (request, response) => {
    const abort = new AbortController();
    aborts.add(abort);
    void relay({ request, response, signal: abort.signal }, options)
      .catch(() => response.destroy())
      .finally(() => aborts.delete(abort));
  });
  server.on('clientError', (error, socket) => {
    if (/^HPE_(?:INVALID_METHOD|PAUSED_H2)/.test(systemCode(error, ''))) {
      options.gate.undecodable('it is not plain HTTP/1.1');
    }
    socket.destroy();
  });
  const listener = await listenOnLoopback(server);
  return {
    endpoint: listener.endpoint,
    close() {
      for (const abort of aborts) abort.abort();
      return listener.close();
    },
  };
}

interface Call {
  readonly request: http.IncomingMessage;
  readonly response: http.ServerResponse;
  readonly signal: AbortSignal;
}

async function relay(call: Call, options: HttpProxyOptions): Promise<void> {
  const { request, response } = call;
  const { upstream, gate, describe, tls } = options;
  gate.connected?.(request.socket);
  const body = await buffer(request);
  const decoded = describe?.(request.url ?? '/', body) ?? decode(request, body);
  const complete = await gate.admit(decoded);
  if (complete === undefined) response.destroy();
  else if (gate.fails?.(decoded) === true)
    answer(response, injectedResponse, await complete(injectedReply));
  else if (upstream instanceof URL) await forward(call, body, { upstream, tls }, complete);
  else answer(response, upstream, await complete(replyOf(upstream.status)));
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

async function forward(
  { request, response, signal }: Call,
  body: Buffer,
  { upstream, tls }: { readonly upstream: URL; readonly tls: ConnectionOptions | undefined },
  complete: CompleteRequest,
): Promise<void> {
  const length = body.length > 0 ? { 'content-length': body.length } : {};
  let reply: http.IncomingMessage | undefined;
  let loss: ReplyLoss | undefined;
  try {
    const outgoing = (upstream.protocol === 'https:' ? https : http).request(upstream.origin, {
      ...tls,
      method: request.method,
      path: request.url,
      headers: { ...endToEnd(request.headers), ...length },
      agent: false,
      signal,
    });
    outgoing.on('error', () => response.destroy());
    [reply] = (await once(outgoing.end(body), 'response')) as [http.IncomingMessage];
  } finally {
    loss = await complete(reply?.statusCode === undefined ? undefined : replyOf(reply.statusCode));
  }
  if (dropReply(loss, response)) {
    reply.destroy();
    return;
  }
  response.writeHead(reply.statusCode ?? 502, endToEnd(reply.headers));
  await pipeline(reply, response);
}

/** Closes the connection if the gate requires the reply to be lost. @returns whether it did */
function dropReply(loss: ReplyLoss | undefined, response: http.ServerResponse): boolean {
  if (loss === undefined) return false;
  response.destroy();
  loss.onClosed();
  return true;
}

function decode(request: http.IncomingMessage, body: Buffer): WireRequest {
  const { method = 'GET', url = '/', headers } = request;
  const path = url.replace(/^\w+:\/\/[^/]*|\?.*/g, '');
  const digest = createHash('sha256').update(`${method} ${url}\n`).update(body).digest('hex');
  return {
    text: `${method} ${maskName(path)}`,
    effect: ['GET', 'HEAD', 'OPTIONS'].includes(method) ? 'read' : 'write',
    setup: ['GET', 'HEAD'].includes(method) && healthPath.test(path),
    http: { method, path, digest, headers },
  };
}

/** A server error does not show that the request had no effect. */
function replyOf(status: number): WireReply {
  const rejected = status >= 400 && status < 500;
  return { text: `status ${status}`, status: rejected ? 'rejected' : 'accepted' };
}
