import { expect, it } from 'vitest';
import { JuteWriter } from '../../../../src/systems/zookeeper/client/jute.ts';
import { ZooKeeperCodec } from '../../../../src/systems/zookeeper/app/wire.ts';

/** A getData reply, with one field in place of the node's stat. */
function configReply(...clients: string[]) {
  const lines = clients.map(
    (client, id) => `server.${id}=zk${id}.test:2888:3888:participant;${client}`,
  );
  return new JuteWriter()
    .int(1)
    .long(7n)
    .int(0)
    .string(`${lines.join('\n')}\nversion=0`)
    .long(9n)
    .frame();
}

it("replaces the client addresses in the ensemble's configuration with proxies", () => {
  const proxies = new Map(
    [0, 1].map((id) => [`zk${id}.test`, { host: '127.0.0.1', port: 40_000 + id }]),
  );
  const codec = new ZooKeeperCodec({
    server: { host: 'zk0.test', port: 2181 },
    proxyOf: ({ host }) => proxies.get(host),
  });
  const connect = new JuteWriter().int(0).int(4000).long(1n).bytes(Buffer.alloc(16)).frame();
  codec.fromClient(connect);
  codec.fromServer(connect);
  codec.fromClient(new JuteWriter().int(1).int(4).string('/zookeeper/config').bool(true).frame());
  const [reply] = codec.fromServer(configReply('zk0.test:2181', '0.0.0.0:2181', 'zk2.test:2181'));
  expect(reply?.bytes).toEqual(
    configReply('127.0.0.1:40000', '127.0.0.1:40001', '127.0.0.1:40000'),
  );
});
