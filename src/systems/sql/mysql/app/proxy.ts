/** The MySQL proxy: it offers the program neither TLS nor compression, and may use TLS to the server. */
import { tcpWireProxy } from '../../../../chaos/proxy/tcp-proxy.ts';
import type { OpenWireProxy } from '../../../../chaos/proxy/wire.ts';
import { databaseProxy } from '../../app/proxy.ts';
import { MysqlCodec } from './wire.ts';
import { restrictGreeting } from './packets.ts';
import { logInOverTls } from './server-tls.ts';

export const openProxy: OpenWireProxy = databaseProxy({
  openDecoder: ({ mayWrite }) => tcpWireProxy(() => new MysqlCodec(mayWrite, restrictGreeting)),
  connectServer: logInOverTls,
});
