/** The MySQL proxy: it withdraws the server's offer of TLS and compression, and decodes the rest. */
import { readBytes, startRelay } from '../../../../proxy/relay.ts';
import { tcpWireProxy } from '../../../../proxy/tcp-proxy.ts';
import type { OpenWireProxy } from '../../../../proxy/wire.ts';
import { MysqlCodec } from '../wire.ts';
import { headerBytes, protocolVersion, restrictGreeting } from './packets.ts';

const openDecoder = tcpWireProxy(() => new MysqlCodec());

export const openProxy: OpenWireProxy = async ({ endpoint }, gate) => {
  const decoder = await openDecoder({ endpoint }, gate);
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
      await Promise.all([front.close(), decoder.close()]);
    },
  };
};
