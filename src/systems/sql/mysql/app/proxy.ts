/** The MySQL proxy: it offers the program neither TLS nor compression, and may use TLS to the server. */
import { readBytes } from '../../../../proxy/relay.ts';
import { tcpWireProxy } from '../../../../proxy/tcp-proxy.ts';
import type { OpenWireProxy } from '../../../../proxy/wire.ts';
import { databaseProxy } from '../../app/proxy.ts';
import { MysqlCodec } from '../wire.ts';
import { headerBytes, protocolVersion, restrictGreeting } from './packets.ts';
import { logInOverTls } from './server-tls.ts';

const openStages = databaseProxy({
  async acceptClient(client, server) {
    const header = await readBytes(server, headerBytes);
    const greeting = await readBytes(server, header.readUIntLE(0, 3));
    if (greeting[0] === protocolVersion) restrictGreeting(greeting);
    client.write(Buffer.concat([header, greeting]));
    return client;
  },
  openDecoder: tcpWireProxy(() => new MysqlCodec()),
  connectServer: logInOverTls,
});

export interface LoginCache {
  /**
   * Logs in once. MySQL 8 accepts a password without TLS only if the account is in its cache, which
   * FLUSH PRIVILEGES in a setup step empties.
   */
  readonly fillLoginCache?: () => Promise<void>;
}

type Upstream = Parameters<OpenWireProxy>[0] & LoginCache;

export const openProxy: OpenWireProxy = async (upstream: Upstream, gate) => {
  await upstream.fillLoginCache?.();
  return openStages(upstream, gate);
};
