/**
 * Proxies such as twemproxy route each command by its first key, and disconnect on any command that
 * they do not support. Only single-key reads are sent through them: a script could miss keys on other shards.
 */
import { TargetError } from '../../../domain/errors.ts';
import type { RedisSession } from './session.ts';

const forwarded = new Set(
  'TYPE PTTL EXISTS GET GETRANGE STRLEN HLEN HGET HGETALL HSCAN LLEN LINDEX LRANGE SCARD SRANDMEMBER SSCAN ZCARD ZRANGE ZSCAN PING'.split(
    ' ',
  ),
);

/** Rejects unsupported commands locally, as a server that lacks them would. */
export function throughKeyProxy(session: RedisSession, display: string): RedisSession {
  const unsupported = (name: string): TargetError =>
    new TargetError(`${name} is unavailable because ${display} is a proxy, such as twemproxy`, {
      code: 'unknown-command',
      hint: '`fencepost show NAME` works through the proxy. For other commands, connect to the Redis servers behind it.',
      definite: true,
    });
  return {
    ...session,
    send: (command, how) =>
      forwarded.has(command[0])
        ? session.send(command, how)
        : Promise.reject(unsupported(command[0])),
    async sendAll(commands, how) {
      const replies = await session.sendAll(
        commands.filter(([name]) => forwarded.has(name)),
        how,
      );
      return commands.map(([name]) => (forwarded.has(name) ? replies.shift() : unsupported(name)));
    },
  };
}
