/** A database proxy has three stages: the program's handshake, the decoder, and TLS to the server. */
import type { Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { startRelay } from '../../../proxy/relay.ts';
import type { OpenWireProxy } from '../../../proxy/wire.ts';

interface ProxyStages {
  /** Returns the socket on which the program's traffic is not encrypted. */
  readonly acceptClient: (client: Socket, server: Socket) => Promise<Socket>;
  readonly openDecoder: OpenWireProxy;
  /** Returns the TLS socket to the server. */
  readonly connectServer: (
    client: Socket,
    server: Socket,
    tls: ConnectionOptions,
    host: string,
  ) => Promise<Socket>;
}

export function databaseProxy(stages: ProxyStages): OpenWireProxy {
  return async ({ endpoint, tls }, gate) => {
    const back =
      tls &&
      (await startRelay(endpoint, async (client, server) => [
        client,
        await stages.connectServer(client, server, tls, endpoint.host),
      ]));
    const decoder = await stages.openDecoder({ endpoint: back?.endpoint ?? endpoint }, gate);
    const front = await startRelay(decoder.endpoint, async (client, server) => [
      await stages.acceptClient(client, server),
      server,
    ]);
    return {
      ...front,
      async close() {
        await Promise.all([front.close(), decoder.close(), back?.close()]);
      },
    };
  };
}
