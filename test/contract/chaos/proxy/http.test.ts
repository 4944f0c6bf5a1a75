import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import type { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { repeatedRequests } from '../../../../src/app-test/verdict/observations.ts';
import { countRequests } from '../../../../src/app-test/engine/at-most-once.ts';
import { Trace } from '../../../../src/app-test/traffic/trace.ts';
import { hostFor } from '../../../../src/chaos/proxy/http-addresses.ts';
import { startHttpProxy } from '../../../../src/chaos/proxy/http-proxy.ts';
import { listenOnLoopback } from '../../../../src/chaos/proxy/listen.ts';
import { makeAuthority, makeCertificate } from '../../../helpers/certificates.ts';
import { gated, injectedError } from './fake-valve.ts';
import { partial } from '../../../helpers/partial.ts';

/** `?to=` redirects. Any other request is recorded. A WebSocket at /ws greets, and records its bytes. */
async function start(secure = false) {
  const received: string[] = [];
  const authority = makeAuthority('authority');
  const server = secure
    ? https.createServer(makeCertificate('server', authority, 'localhost'))
    : http.createServer();
  server.on('request', (request: http.IncomingMessage, response: http.ServerResponse) => {
    void text(request).then((body) => {
      const location = new URLSearchParams(request.url?.split('?')[1]).get('to');
      if (location !== null) return response.writeHead(307, { location }).end();
      received.push(`${request.url ?? ''} ${body}`);
      return response.end(request.headers.host);
    });
  });
  if (!secure) {
    server.on('upgrade', ({ url }: http.IncomingMessage, socket: Socket) => {
      if (url !== '/ws') return socket.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\nno');
      socket.write(
        'HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n\x01\x02hi',
      );
      return socket
        .on('error', () => undefined)
        .on('data', (bytes: Buffer) => {
          received.push(bytes.toString('latin1', 6));
          socket.write('\x01\x02ok');
        });
    });
  }
  const listener = await listenOnLoopback(server);
  onTestFinished(() => listener.close());
  const upstream = new URL(`${secure ? 'https' : 'http'}://127.0.0.1:${listener.endpoint.port}`);
  const { valve, address } = await gated((valve) =>
    startHttpProxy({ upstream, valve, tls: { ca: authority.cert } }),
  );
  const post = (path: string) =>
    fetch(`http://${address}${path}`, { method: 'POST', body: 'order' });
  const send = (path: string, headers: http.OutgoingHttpHeaders, body?: string) =>
    http
      .request(`http://${address}${path}`, { method: body === undefined ? 'GET' : 'POST', headers })
      .end(body);
  return { valve, address, upstream, received, post, send };
}

const responseOf = async (request: http.ClientRequest) =>
  ((await once(request, 'response')) as [http.IncomingMessage])[0];
const webSocket = { connection: 'Upgrade', upgrade: 'websocket' };

it('fails a request with 503', async () => {
  const { valve, post, received } = await start();
  valve.failNext('POST');
  const failed = await post('/a');
  expect([failed.status, await failed.text()]).toEqual([503, expect.stringMatching(injectedError)]);
  await post('/b');
  expect([valve.injected, received]).toEqual([['POST /a'], ['/b order']]);
});

it('marks health checks as setup', async () => {
  const { valve, post, send } = await start();
  for (const path of ['/actuator/health', '/readyz', '/orders/7/status'])
    await responseOf(send(path, {}));
  await post('/health');
  expect(valve.exchanges.map(({ request }) => request.setup)).toEqual([true, true, false, false]);
});

it.each([false, true])(
  'keeps Host, and keeps a redirected write on the proxy (TLS: %s)',
  async (secure) => {
    const { valve, address, upstream, post, send } = await start(secure);
    const { protocol, host, port } = upstream;
    for (const to of [host, `localhost:${port}`, address])
      expect(await (await post(`/charges?to=${protocol}//${to}/v2`)).text()).toBe(address);
    expect(valve.exchanges.filter(({ request }) => request.text === 'POST /v2')).toHaveLength(3);
    expect(await text(await responseOf(send('/', { host: 'tenant.test' })))).toBe('tenant.test');
  },
);

it.each([
  [{ authorization: 'Bearer a' }, 'api.test'],
  [{ authorization: 'AWS4-HMAC-SHA256 Credential=a' }, '127.0.0.1:1'],
  [{ 'signature-input': 'a=("@authority")' }, '127.0.0.1:1'],
])('gives a virtual host its name unless the request is signed: %j', (headers, host) => {
  const request = partial<http.IncomingMessage>({
    headers: { host: '127.0.0.1:1', ...headers },
  });
  expect(hostFor(request, new URL('https://api.test'))).toBe(host);
});

it('stops a write that is redirected to another server', async () => {
  const [{ valve, post }, other] = [await start(), await start()];
  await expect(post(`/charges?to=${other.upstream.href}`)).rejects.toThrow();
  expect([valve.problems.length, other.received]).toEqual([1, []]);
});

it.each(['POST /charges', 'POST /v2', 'POST /*'])(
  'counts a redirected %s once',
  async (request) => {
    const { valve, post } = await start();
    const charge = async () => {
      await post('/charges?to=/v2');
      return valve.exchanges.map((one) => ({
        ...new Trace().add('A', 'api', one.request, true),
        ...one,
      }));
    };
    const [first, both] = [await charge(), await charge()];
    const spec = { name: 'once', on: 'api', request };
    const usual = { faultFree: first, periodic: [] };
    expect(repeatedRequests(countRequests(spec, first, usual))).toBeUndefined();
    expect(repeatedRequests(countRequests(spec, both, usual))?.detail).toContain('2 times');
  },
);

it('declines an offer of HTTP/2, and forwards the body', async () => {
  const { send, received } = await start();
  const headers = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AA' };
  for (const body of ['a', 'b']) await text(await responseOf(send('/echo', headers, body)));
  expect(received).toEqual(['/echo a', '/echo b']);
});

it('relays a WebSocket, and passes its messages through the valve', async () => {
  const { valve, send, received } = await start();
  const refused = await responseOf(send('/other', webSocket));
  expect([refused.statusCode, await text(refused)]).toEqual([403, 'no']);

  const [, socket, head] = (await once(send('/ws', webSocket), 'upgrade')) as [
    unknown,
    Socket,
    Buffer,
  ];
  const message = (body: string) =>
    Buffer.of(0x81, 0x80 + body.length, 0, 0, 0, 0, ...Buffer.from(body));
  socket.write(message('first'));
  let replies = head.toString();
  for await (const chunk of socket) {
    replies += String(chunk);
    if (!replies.endsWith('ok')) continue;
    valve.failNext('WebSocket');
    socket.write(message('second'));
  }
  expect(replies).toMatch(/hi.*ok.*fencepost injected/s);
  expect([received, valve.injected]).toEqual([['first'], ['WebSocket message /ws']]);
});

it.each(['server', 'stub'])('tells long bodies to a %s apart by their end', async (kind) => {
  const server = await start();
  const stub = { status: 200, headers: {}, body: '' };
  const { valve, address } =
    kind === 'server' ? server : await gated((valve) => startHttpProxy({ upstream: stub, valve }));
  const long = 'a'.repeat(2 ** 20);
  const bodies = ['short', `${long}1`, `${long}2`, `${long}1`];
  for (const body of bodies) await fetch(`http://${address}/send`, { method: 'POST', body });
  const facts = valve.exchanges.map(({ request }) => request.http);
  const digests = facts.map((one) => one?.digest);
  expect(digests.map((digest) => digests.indexOf(digest))).toEqual([0, 1, 2, 1]);
  expect(facts.map((one) => one?.body)).toEqual(['short', undefined, undefined, undefined]);
  expect(server.received).toEqual(kind === 'server' ? bodies.map((one) => `/send ${one}`) : []);
});

it('refuses a body beyond the limit as soon as its length is announced', async () => {
  const { valve, address, received } = await start();
  const headers = { 'content-length': 300e6 };
  const request = http.request(`http://${address}/send`, { method: 'POST', headers });
  request.flushHeaders();
  await once(request, 'error');
  expect([valve.problems, received]).toEqual([['oversized request'], []]);
});
