/** The PostgreSQL proxy: TLS from the program, then the decoder, then TLS to the server. */
import { startRelay } from '../../../../proxy/relay.ts';
import { tcpWireProxy } from '../../../../proxy/tcp-proxy.ts';
import type { OpenWireProxy } from '../../../../proxy/wire.ts';
import { PostgresCodec } from '../wire.ts';
import { acceptClient, connectServer } from '../client/handshake.ts';

const openDecoder = tcpWireProxy(() => new PostgresCodec());

export const openProxy: OpenWireProxy = async ({ endpoint, tls }, gate) => {
  const back =
    tls &&
    (await startRelay(endpoint, async (client, server) => [
      client,
      await connectServer(client, server, tls),
    ]));
  const decoder = await openDecoder({ endpoint: back?.endpoint ?? endpoint }, gate);
  const front = await startRelay(decoder.endpoint, async (client, server) => [
    await acceptClient(client),
    server,
  ]);
  return {
    ...front,
    async close() {
      await Promise.all([front.close(), decoder.close(), back?.close()]);
    },
  };
};
