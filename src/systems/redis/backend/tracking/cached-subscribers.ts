/** Reuses recent subscriber counts. On a Cluster, each count takes a request to every node. */
import type { Sender } from '../../client/connection.ts';

const maxAgeMs = 500;

export function withCachedSubscribers(sender: Sender): Sender {
  const replies = new Map<string, unknown[]>();
  let clearAtMs = 0;
  return {
    support: sender.support,
    send: (command, how) => sender.send(command, how),
    async sendAll(commands, how) {
      if (commands.some(([name]) => name !== 'PUBSUB')) return sender.sendAll(commands, how);
      if (performance.now() >= clearAtMs) {
        replies.clear();
        clearAtMs = performance.now() + maxAgeMs;
      }
      const request = commands
        .flat()
        .map((word) => (Buffer.isBuffer(word) ? word.toString('hex') : word))
        .join();
      const reply = replies.get(request) ?? (await sender.sendAll(commands, how));
      replies.set(request, reply);
      return reply;
    },
  };
}
