/** One port for HTTP/2 and HTTP/1.1: the first bytes of a connection select the proxy. */
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { listenOnLoopback, type Listener } from './listen.ts';

/** Closing the switch closes both proxies. */
export async function startHttpVersionSwitch(http2: Listener, http1: Listener): Promise<Listener> {
  const server = createServer({ noDelay: true }, (client) => {
    client.on('error', () => client.destroy());
    client.once('data', (first: Buffer) => {
      const { endpoint } = first.toString('latin1', 0, 3) === 'PRI' ? http2 : http1;
      const proxy = connect({ ...endpoint, noDelay: true });
      proxy.write(first);
      pipeline(client, proxy, client, () => proxy.destroy());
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
