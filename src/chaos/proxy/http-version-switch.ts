/** One port for HTTP/2 and HTTP/1.1: the first bytes of a connection select the proxy. */
import { connect, createServer } from 'node:net';
import { Duplex, pipeline } from 'node:stream';
import { listenOnLoopback, type Listener } from './listen.ts';
import { withValidAuthority } from './http2-authority.ts';

/** Closing the switch closes both proxies. */
export async function startHttpVersionSwitch(http2: Listener, http1: Listener): Promise<Listener> {
  const server = createServer({ noDelay: true }, (client) => {
    client.on('error', () => client.destroy());
    client.once('data', (first: Buffer) => {
      const isHttp2 = first.toString('latin1', 0, 3) === 'PRI';
      const proxy = connect({ ...(isHttp2 ? http2 : http1).endpoint, noDelay: true });
      const filters = isHttp2 ? [Duplex.from(withValidAuthority)] : [];
      client.pause().unshift(first);
      pipeline([client, ...filters, proxy, client], () => proxy.destroy());
    });
  });
  const listener = await listenOnLoopback(server);
  return {
    ...listener,
    async close() {
      await Promise.all([listener, http2, http1].map((one) => one.close()));
    },
  };
}
