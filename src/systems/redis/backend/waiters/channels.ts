/** Finds the channels on which an unknown library tells its waiters that a lock is free. */
import { known, unknown, valueOf, type Known } from '../../../../base/domain/known.ts';
import { groupBy } from '../../../../base/domain/group-by.ts';
import type { Text } from '../../../../base/domain/text.ts';
import type { RedisConnection, RequestOptions } from '../../client/connection.ts';
import { infoNumber, readInfo } from '../../client/info.ts';
import { asArray, asText } from '../../client/replies.ts';
import { lacksShardedChannels, whyUnanswered } from '../../client/support.ts';

/** The server returns all its channels at once. */
const maxChannels = 20_000;
const tooManyChannels = unknown('the server has too many channels to search');

/** The channels that have a subscriber. */
export async function activeChannels(
  server: RedisConnection,
  how: RequestOptions,
): Promise<Known<readonly Text[]>> {
  const stats = await readInfo(server, 'stats', how);
  // Some Redis-compatible servers do not count their channels in INFO.
  const plainCount = valueOf(infoNumber(stats, 'pubsub_channels'));
  const shardedCount = valueOf(infoNumber(stats, 'pubsubshard_channels'));
  if (plainCount === 0 && shardedCount === 0) return known([]);
  if ((plainCount ?? 0) + (shardedCount ?? 0) > maxChannels) return tooManyChannels;
  const [plain, sharded] = await server.sendAll(
    [
      ['PUBSUB', 'CHANNELS'],
      ['PUBSUB', 'SHARDCHANNELS'],
    ],
    how,
  );
  if (plain instanceof Error) return whyUnanswered(plain, 'PUBSUB CHANNELS');
  if (sharded instanceof Error && shardedCount !== 0 && !lacksShardedChannels(sharded))
    return whyUnanswered(sharded, 'PUBSUB SHARDCHANNELS');
  const names = [plain, sharded instanceof Error ? [] : sharded].flatMap((one) =>
    asArray(one, 'PUBSUB CHANNELS'),
  );
  if (names.length > maxChannels) return tooManyChannels;
  return known(names.map((one) => asText(one, 'PUBSUB CHANNELS')));
}

/** Words that say what a key or a channel is for, and not which lock it belongs to. */
const purposeWord =
  /^(?:[a-z]*(?:lock|mutex)(?:s|ed)?|releas(?:e|ed)|free(?:d)?|chan(?:nel)?s?|signals?|notif\w+|events?|wa(?:it|ke)\w*|pubsub|keyspace)$/;

function wordsOf(name: Text): readonly string[] {
  return name.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
}

/** `lock:import` and `import.lock` both have the subject `import`. */
function subjectOf(words: readonly string[]): readonly string[] {
  return words.filter((word) => !purposeWord.test(word));
}

/** The channel of a single waiter ends in its ID. */
const waiterId = /[^a-z\d][\da-f]{8}(?:-?[\da-f]{4}){3}-?[\da-f]{12}(?::\d+)?$/i;

/**
 * Assigns each channel to the keys whose subject it ends in, the longest subject first. So
 * `app:lock-released:import` belongs to `lock:import`, and `chat:import` to no key.
 */
export function channelsByKey(
  keys: readonly Text[],
  channels: readonly Text[],
): ReadonlyMap<Text, readonly Text[]> {
  if (channels.length === 0) return new Map();
  const bySubject = groupBy(keys, (key) => subjectOf(wordsOf(key)).join(' '));
  const names = new Set(keys);
  const keysOf = (name: Text): readonly Text[] | undefined => {
    const words = wordsOf(name);
    const subject = subjectOf(words);
    if (subject.length === words.length) return names.has(name) ? [name] : undefined;
    // A number alone could be the end of any name.
    return subject
      .map((_, at) => subject.slice(at).join(' '))
      .filter((end, at) => at === 0 || !/^\d+$/.test(end))
      .map((end) => bySubject.get(end))
      .find((found) => found !== undefined);
  };
  const found = new Map<Text, Text[]>();
  for (const channel of new Set(channels)) {
    const owners = keysOf(channel) ?? keysOf(channel.replace(waiterId, '') as Text) ?? [];
    for (const key of owners)
      if (found.get(key)?.push(channel) === undefined) found.set(key, [channel]);
  }
  return found;
}
