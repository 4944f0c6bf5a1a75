/** Finds the topology that a client expects. Only its first command after the login shows that. */
import type { SniffStep } from '../../base/domain/program-traits.ts';

/** With these replies, a client gets past its login. */
const loginReplies: Readonly<Record<string, string>> = {
  AUTH: '+OK',
  CLIENT: '+OK',
  HELLO: "-ERR unknown command 'HELLO'",
  PING: '+PONG',
  INFO: '$11\r\nloading:0\r\n',
};

export function sniffTopology(bytes: string): SniffStep {
  const commands = [...bytes.matchAll(/\*\d+\r\n\$\d+\r\n(\w+)/g)].map(([, name = '']) =>
    name.toUpperCase(),
  );
  if (commands.includes('SENTINEL')) return { kind: 'redis-sentinel' };
  if (commands.includes('CLUSTER')) return { kind: 'redis-cluster' };
  const replies = commands.flatMap((name) => loginReplies[name] ?? []);
  return replies.length === 0 || replies.length < commands.length
    ? { kind: 'redis' }
    : { reply: replies.map((reply) => `${reply}\r\n`).join('') };
}
