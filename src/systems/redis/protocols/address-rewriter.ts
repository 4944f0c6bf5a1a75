/** Keeps a worker's Sentinel or Cluster client on its proxies, with the codec that `test` uses. */
import type { ReplyRewriter } from '../../../chaos/proxy/proxy.ts';
import type { ProxyRoutes } from '../../../chaos/proxy/wire.ts';
import { RedisCodec } from '../app/wire.ts';

/** The `flags` field of an entry of SENTINEL SENTINELS. */
const sentinelFlags = /\r\nflags\r\n\$\d+\r\n(?:\w+,)*sentinel\b/;

export function addressRewriter({ server, proxyOf }: ProxyRoutes): ReplyRewriter {
  let current: Buffer | undefined;
  let isFollowing = true;
  // Any sentinel gives the same answers, so this one stands in for those that the target omits.
  const isSentinelPort = (port: number): boolean =>
    port > 0 && port <= 0xffff && sentinelFlags.test(current?.toString('latin1') ?? '');
  const codec = new RedisCodec({
    server,
    proxyOf: (address) =>
      proxyOf(address) ?? (isSentinelPort(address.port) ? proxyOf(server) : undefined),
  });
  return {
    sent(request) {
      try {
        if (isFollowing) codec.fromClient(request);
      } catch {
        // After CLIENT REPLY OFF, a reply cannot be matched to its request.
        isFollowing = false;
      }
    },
    rewrite(reply) {
      if (!isFollowing) return reply;
      current = reply;
      try {
        return codec.fromServer(reply)[0]?.bytes ?? reply;
      } catch {
        // A redirect to a server without a proxy. The route check reports a worker that follows it.
        return reply;
      }
    },
  };
}
