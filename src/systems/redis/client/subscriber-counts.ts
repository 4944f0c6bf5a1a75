/** Adds up the subscribers of plain and sharded channels, or of several nodes. */
import { isAclRefusal } from './errors.ts';
import { infoField, parseInfo } from './info.ts';
import { asArray, asNumber } from './replies.ts';
import type { RequestOptions, Sender } from './session.ts';

/**
 * ElastiCache Serverless has one set of channels behind all of its endpoints and commands. Counts are
 * therefore added only if the server keeps statistics of its own channels.
 * @param replies to PUBSUB NUMSUB or SHARDNUMSUB for the same channels: {channel, count, …}
 */
export async function totalSubscribers(
  server: Sender,
  replies: readonly unknown[],
  how: RequestOptions,
): Promise<readonly number[]> {
  const lists = replies.map((reply) =>
    asArray(reply, 'PUBSUB NUMSUB')
      .filter((_, at) => at % 2 === 1)
      .map((count) => asNumber(count, 'PUBSUB NUMSUB')),
  );
  const byChannel = (lists[0] ?? []).map((_, at) => lists.map((list) => list[at] ?? 0));
  const mayRepeat = byChannel.some((counts) => counts.filter((count) => count > 0).length > 1);
  if (mayRepeat && !(await hasOwnChannels(server, how)))
    return byChannel.map((counts) => Math.max(...counts));
  return byChannel.map((counts) => counts.reduce((sum, count) => sum + count, 0));
}

async function hasOwnChannels(server: Sender, how: RequestOptions): Promise<boolean> {
  const [reply] = await server.sendAll([['INFO', 'stats']], how);
  return isAclRefusal(reply) || infoField(parseInfo(reply), 'pubsub_channels').kind === 'known';
}
