/** Script execution and request classification for the Redis protocols. */
import type { Reply, WireFormat } from '../../../chaos/protocol/protocol.ts';
import type { RequestFrame } from '../../../chaos/proxy/framing.ts';
import { respFraming } from '../framing.ts';
import { items, type RedisValue } from '../client/replies.ts';
import type { RedisArgument, RedisSender } from '../client/outcomes.ts';

/** A script's status word and remaining values. */
export type ScriptReply = Reply<{ readonly word: string; readonly rest: readonly RedisValue[] }>;

/** Uses EVAL rather than EVALSHA, so NOSCRIPT never forces a second request. */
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

/** A PTTL reply in ms, or 0 if the key is absent or has no TTL. */
export function ttlOf(value: RedisValue): number {
  return typeof value === 'bigint' && value > 0n ? Number(value) : 0;
}

const markers = [
  ['-- fencepost:acquire', 'acquire'],
  ['-- fencepost:confirm', 'confirm'],
  ['-- fencepost:renew', 'renew'],
  ['-- fencepost:release', 'release'],
] as const;

/** Classifies requests by the marker at the start of each script. SET counts as an acquire. */
export const redisWire: WireFormat = {
  framing: respFraming,
  addressRewriter: async () => (await import('./address-rewriter.ts')).addressRewriter,
  requestAction({ bytes }: RequestFrame) {
    const text = Buffer.from(bytes).toString('latin1');
    const marked = markers.find(([marker]) => text.includes(marker));
    if (marked !== undefined) return marked[1];
    return /^\*\d+\r\n\$3\r\nSET\r\n/i.test(text) ? 'acquire' : undefined;
  },
};
