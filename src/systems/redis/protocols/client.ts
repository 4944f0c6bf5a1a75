/**
 * What the Redis protocols share: running a script as one request, and telling lock requests apart on the wire.
 */
import type { Reply, WireFormat } from '../../../chaos/protocol/protocol.ts';
import type { RequestFrame } from '../../../proxy/framing.ts';
import { respFraming } from '../framing.ts';
import { items, type RedisValue } from '../client/replies.ts';
import type { RedisArgument, RedisSender } from '../client/outcomes.ts';

/** A script's answer: its first word and the rest. */
export type ScriptReply = Reply<{ readonly word: string; readonly rest: readonly RedisValue[] }>;

/** EVAL with the whole text: never NOSCRIPT, never a second request. */
export async function runScript(
  connection: Pick<RedisSender, 'send'>,
  script: string,
  keys: readonly string[],
  args: readonly RedisArgument[],
): Promise<ScriptReply> {
  const reply = await connection.send('EVAL', script, keys.length, ...keys, ...args);
  if (reply.outcome !== 'ok') return reply;
  const [word, ...rest] = items(reply.value).length > 0 ? items(reply.value) : [reply.value];
  if (typeof word === 'string') return { outcome: 'ok', word, rest };
  return { outcome: 'unknown', code: 'bad-reply', detail: 'the script returned no status' };
}

/** Milliseconds of a PTTL reply; 0 when the key has none or is gone. */
export function ttlOf(value: RedisValue): number {
  return typeof value === 'bigint' && value > 0n ? Number(value) : 0;
}

const markers = [
  ['-- fencepost:acquire', 'acquire'],
  ['-- fencepost:confirm', 'confirm'],
  ['-- fencepost:renew', 'renew'],
  ['-- fencepost:release', 'release'],
] as const;

/** RESP requests by the marker that opens each script; `SET … NX` is an acquire as well. */
export const redisWire: WireFormat = {
  framing: respFraming,
  requestAction({ bytes }: RequestFrame) {
    const text = Buffer.from(bytes).toString('latin1');
    const marked = markers.find(([marker]) => text.includes(marker));
    if (marked !== undefined) return marked[1];
    return /^\*\d+\r\n\$3\r\nSET\r\n/i.test(text) ? 'acquire' : undefined;
  },
};
