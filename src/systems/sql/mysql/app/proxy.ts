/** The MySQL proxy: it offers the program neither TLS nor compression, and may use TLS to the server. */
import { readBytes, startRelay } from '../../../../proxy/relay.ts';
import { tcpWireProxy } from '../../../../proxy/tcp-proxy.ts';
import type { OpenWireProxy } from '../../../../proxy/wire.ts';
import { MysqlCodec } from '../wire.ts';
import { headerBytes, protocolVersion, restrictGreeting } from './packets.ts';
import { logInOverTls } from './server-tls.ts';

const openDecoder = tcpWireProxy(() => new MysqlCodec());

export interface LoginCache {
  /**
   * Logs in once. MySQL 8 accepts a password without TLS only if the account is in its cache, which
   * FLUSH PRIVILEGES in a setup step empties.
   */
  readonly fillLoginCache?: () => Promise<void>;
}

type Upstream = Parameters<OpenWireProxy>[0] & LoginCache;

export const openProxy: OpenWireProxy = async (
  { endpoint, tls, fillLoginCache }: Upstream,
  gate,
) => {
  await fillLoginCache?.();
  const back =
    tls &&
    (await startRelay(endpoint, async (client, server) => [
      client,
      await logInOverTls(client, server, endpoint.host, tls),
    ]));
  const decoder = await openDecoder({ endpoint: back?.endpoint ?? endpoint }, gate);
  const front = await startRelay(decoder.endpoint, async (client, server) => {
    const header = await readBytes(server, headerBytes);
    const greeting = await readBytes(server, header.readUIntLE(0, 3));
    if (greeting[0] === protocolVersion) restrictGreeting(greeting);
    client.write(Buffer.concat([header, greeting]));
    return [client, server];
  });
  return {
    ...front,
    async close() {
      await Promise.all([front.close(), decoder.close(), back?.close()]);
    },
  };
};
