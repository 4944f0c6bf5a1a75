/** The PostgreSQL proxy: TLS from the program, then the decoder, then TLS to the server. */
import { tcpWireProxy } from '../../../../chaos/proxy/tcp-proxy.ts';
import type { OpenWireProxy } from '../../../../chaos/proxy/wire.ts';
import { databaseProxy } from '../../app/proxy.ts';
import { PostgresCodec } from './wire.ts';
import { acceptClient, connectServer } from '../client/handshake.ts';

export const openProxy: OpenWireProxy = databaseProxy({
  openDecoder: ({ mayWrite, isPure }) =>
    tcpWireProxy(() => new PostgresCodec(mayWrite, isPure), acceptClient),
  connectServer,
});
