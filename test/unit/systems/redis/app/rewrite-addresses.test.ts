import { expect, it } from 'vitest';
import type { ProxyRoutes } from '../../../../../src/chaos/proxy/wire.ts';
import { rewriteAddresses } from '../../../../../src/systems/redis/app/rewrite-addresses.ts';

const proxy = { host: '127.0.0.1', port: 40_001 };
const routes: ProxyRoutes = {
  server: { host: 'redis-1.test', port: 7000 },
  proxyOf: ({ host, port }) =>
    ['redis-1.test', '::1'].includes(host) && port === 7001 ? proxy : undefined,
};
const rewrite = (frame: string, command?: string) =>
  rewriteAddresses(Buffer.from(frame), command, routes).toString();
const bulk = (...texts: string[]) => texts.map((text) => `$${text.length}\r\n${text}\r\n`).join('');
const id = 'a'.repeat(40);

it.each<[string, string | undefined, (host: string, port: number) => string]>([
  ['MOVED', 'GET k', (host, port) => `-MOVED 1 ${host}:${port}\r\n`],
  ['ASK', 'GET k', (host, port) => `-ASK 1 ${host}:${port}\r\n`],
  [
    'SLOTS',
    'CLUSTER',
    (host, port) =>
      `*3\r\n:0\r\n:7001\r\n*4\r\n${bulk(host)}:${port}\r\n${bulk(id)}%1\r\n${bulk('hostname', host)}`,
  ],
  [
    'SHARDS',
    'CLUSTER',
    (host, port) => `%3\r\n${bulk('port')}:${port}\r\n${bulk('ip', host, 'endpoint', host)}`,
  ],
  [
    'NODES',
    'CLUSTER',
    (host, port) => bulk(`${id} ${host}:${port}@17001,${host} master - 0 0 1 connected 7001\n`),
  ],
  ['the primary', 'SENTINEL', (host, port) => `*2\r\n${bulk(host, `${port}`)}`],
  [
    'a replica',
    'SENTINEL',
    (host, port) => `*6\r\n${bulk('name', `${host}:${port}`, 'ip', host, 'port', `${port}`)}`,
  ],
  ['ROLE', 'ROLE', (host, port) => `*3\r\n${bulk('slave', host)}:${port}\r\n`],
  [
    'INFO',
    'INFO',
    (host, port) =>
      bulk(
        `# Replication\r\nmaster_host:${host}\r\nmaster_port:${port}\r\nslave0:ip=${host},port=${port},lag=0`,
      ),
  ],
  [
    'a RESP2 event',
    undefined,
    (host, port) =>
      `*3\r\n${bulk('message', '+switch-master', `main ${host} ${port} ${host} ${port}`)}`,
  ],
  [
    'a RESP3 event',
    undefined,
    (host, port) =>
      `>4\r\n${bulk('pmessage', '*', '+sdown', `slave ${host}:${port} ${host} ${port}`)}`,
  ],
])('rewrites %s', (_, command, reply) => {
  for (const host of ['redis-1.test', '::1'])
    expect(rewrite(reply(host, 7001), command)).toBe(reply(proxy.host, proxy.port));
});

it('uses the sending server for an address without a host', () => {
  expect(rewrite('-MOVED 1 :7001\r\n', 'GET k')).toBe('-MOVED 1 127.0.0.1:40001\r\n');
  expect(rewrite('*2\r\n_\r\n:7001\r\n', 'CLUSTER')).toBe(`*2\r\n${bulk(proxy.host)}:40001\r\n`);
});

it.each([
  [bulk('redis-1.test:7001'), 'GET k'],
  [`*3\r\n${bulk('message', 'news', 'redis-1.test:7001')}`, undefined],
  [`*2\r\n${bulk('other.test', '7001')}`, 'SENTINEL'],
  ['*-1\r\n', 'SENTINEL'],
])('does not change %j', (frame, command) => {
  expect(rewrite(frame, command)).toBe(frame);
});

it('refuses a redirect that would bypass the proxies', () => {
  expect(() => rewrite('-MOVED 1 other.test:7001\r\n', 'GET k')).toThrow('other.test:7001');
});
