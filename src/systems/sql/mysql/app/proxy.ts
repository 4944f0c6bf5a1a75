/** The MySQL proxy: it offers the program neither TLS nor compression, and may use TLS to the server. */
import { readBytes } from '../../../../proxy/relay.ts';
import { tcpWireProxy } from '../../../../proxy/tcp-proxy.ts';
import type { OpenWireProxy } from '../../../../proxy/wire.ts';
import { databaseProxy } from '../../app/proxy.ts';
import { MysqlCodec } from '../wire.ts';
import { headerBytes, protocolVersion, restrictGreeting } from './packets.ts';
import { logInOverTls } from './server-tls.ts';

export const openProxy: OpenWireProxy = databaseProxy({
  async acceptClient(client, server) {
    const header = await readBytes(server, headerBytes);
    const greeting = await readBytes(server, header.readUIntLE(0, 3));
    if (greeting[0] === protocolVersion) restrictGreeting(greeting);
    client.write(Buffer.concat([header, greeting]));
    return client;
  },
  openDecoder: ({ mayWrite }) => tcpWireProxy(() => new MysqlCodec(mayWrite)),
  connectServer: logInOverTls,
});
