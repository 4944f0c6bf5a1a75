/**
 * Reads pages with pipelined commands, for accounts that cannot run scripts. Each key takes several
 * round trips, and is omitted if its type changes in between.
 */
import type { Known } from '../../../base/domain/known.ts';
import { bytesToText } from '../../../base/domain/text.ts';
import type { Command, RequestOptions, Sender } from '../client/connection.ts';
import { isAclRefusal, isUnknownCommand } from '../client/errors.ts';
import { parseTime, toRecord, typeNamed, type Page, withIdleTimes } from './page.ts';
import { asArray, asBuffer, asNumber } from '../client/replies.ts';
import { contentLimits, hashSample } from './scripts/read.ts';
import type { KeyFilter } from './scan/key-filter.ts';
import type { RedisRecord, RedisType } from '../conventions/types.ts';
import { sendWithEquivalents } from '../client/equivalents.ts';
import { idleTime } from './idle-time.ts';

/** Runs one SCAN and reads its keys. */
export async function pipelinedPage(
  sender: Sender,
  request: {
    readonly cursor: string;
    readonly filter: KeyFilter | undefined;
    readonly count: number;
    readonly keepMarkers: boolean;
  },
  how: RequestOptions,
): Promise<Page> {
  const { cursor, filter, count } = request;
  const scan: Command = ['SCAN', cursor, 'COUNT', count];
  const reply = await sender.send(
    filter === undefined ? scan : [...scan, 'MATCH', filter.match],
    how,
  );
  const [next, keys] = asArray(reply, 'SCAN');
  const found = asArray(keys, 'SCAN')
    .map((key) => asBuffer(key, 'SCAN'))
    .filter((key) => filter?.accepts(key) ?? true);
  const idle = await idleTime(
    { ...how, sender },
    request.keepMarkers ? found.map(bytesToText) : [],
  );
  const page = await pipelinedKeys(sender, found, how, false);
  const records = withIdleTimes(page.records, idle);
  return { ...page, records, cursor: asBuffer(next, 'SCAN').toString(), scanned: count };
}

/** Reads named keys. With `members`, also reads lists, and more than one member of each set. */
export async function pipelinedKeys(
  sender: Sender,
  keys: readonly Buffer[],
  how: RequestOptions,
  members = true,
): Promise<Page> {
  const answers = await sender.sendAll(
    [
      ...keys.flatMap((key): Command[] => [
        ['TYPE', key],
        ['PTTL', key],
      ]),
      ['TIME'],
    ],
    how,
  );
  const seen: Seen[] = [];
  let hidden = 0;
  for (const [index, key] of keys.entries()) {
    const [type, pttl] = [answers[index * 2], answers[index * 2 + 1]];
    if (isHiddenKey(type)) hidden += 1;
    else
      seen.push({
        key,
        type: typeNamed(asBuffer(orThrow(type), 'TYPE').toString()),
        pttl: asNumber(orThrow(pttl), 'PTTL'),
      });
  }
  const serverTimeMs = parseTime(answers.at(-1));
  const { records, denied } = await readContents(sender, { seen, members, serverTimeMs }, how);
  return { cursor: '0', scanned: 0, hidden: hidden + denied, serverTimeMs, records };
}

interface Seen {
  readonly key: Buffer;
  readonly type: RedisType;
  readonly pttl: number;
}

/** Reads in two rounds: bounded commands and sizes first, then the values that are small enough. */
async function readContents(
  sender: Sender,
  wanted: {
    readonly seen: readonly Seen[];
    readonly members: boolean;
    readonly serverTimeMs: Known<number>;
  },
  how: RequestOptions,
): Promise<{ readonly records: RedisRecord[]; readonly denied: number }> {
  const { seen, members, serverTimeMs } = wanted;
  const first = await sendGrouped(
    sender,
    seen.map((one) => firstCommands(one, members)),
    how,
  );
  const second = await sendGrouped(
    sender,
    seen.map((one, index) => secondCommands(one, first[index] ?? [])),
    how,
  );
  let denied = 0;
  const records = seen.flatMap(({ key, type, pttl }, index) => {
    const content = contentOf(type, first[index] ?? [], second[index] ?? []);
    if (!(content instanceof Error))
      return [toRecord(bytesToText(key), type, pttl, content, serverTimeMs)];
    if (isAclRefusal(content) || isUnknownCommand(content)) denied += 1;
    else if (!content.message.includes('WRONGTYPE')) throw content;
    return [];
  });
  return { records, denied };
}

function sampleOf(count: unknown, scan: unknown, marker: unknown): unknown {
  if (scan instanceof Error) return scan;
  if (marker instanceof Error) return marker;
  const fields = asArray(asArray(scan, 'HSCAN')[1], 'HSCAN').slice(0, hashSample.fields * 2);
  return [count, ...fields, ...(marker === null ? [] : [Buffer.from(hashSample.marker), marker])];
}

/** Returns the content in the scripts' format, or an error. */
function contentOf(
  type: RedisType,
  [answer = 0, more]: readonly unknown[],
  [last, marker]: readonly unknown[],
): unknown {
  if (marker !== undefined) return sampleOf(answer, last, marker);
  if (last !== undefined) return last;
  const hasMembers = type === 'list' || type === 'zset' || type === 'set';
  if (!hasMembers || typeof answer !== 'number' || more === undefined) return answer;
  if (more instanceof Error) return more;
  const members = asArray(more, type);
  const big = members.some(
    (member) => Buffer.isBuffer(member) && member.length > contentLimits.stringBytes,
  );
  return big ? answer : [answer, ...members];
}

/** Sends all groups in one pipeline, and returns the replies in the same groups. */
async function sendGrouped(
  sender: Sender,
  groups: readonly (readonly Command[])[],
  how: RequestOptions,
): Promise<unknown[][]> {
  const answers = await sendWithEquivalents(sender, groups.flat(), how);
  let at = 0;
  return groups.map((group) => answers.slice(at, (at += group.length)));
}

function firstCommands({ key, type }: Seen, members: boolean): Command[] {
  if (type === 'string') return [['GETRANGE', key, 0, contentLimits.stringBytes]];
  if (type === 'hash')
    return [
      ['HLEN', key],
      ['MEMORY', 'USAGE', key],
    ];
  // Always read at least one member, to check whether the members are holders.
  const max = members ? contentLimits.members : 1;
  if (type === 'zset') {
    return [
      ['ZCARD', key],
      ['ZRANGE', key, 0, max - 1, 'WITHSCORES'],
    ];
  }
  if (type === 'set')
    return [
      ['SCARD', key],
      ['SRANDMEMBER', key, max],
    ];
  if (type !== 'list' || !members) return [];
  return [
    ['LLEN', key],
    ['LRANGE', key, 0, max - 1],
  ];
}

function secondCommands({ key, type }: Seen, [answer, bytes]: readonly unknown[]): Command[] {
  if (type === 'string' && Buffer.isBuffer(answer)) {
    return answer.length > contentLimits.stringBytes ? [['STRLEN', key]] : [];
  }
  if (type !== 'hash' || typeof answer !== 'number') return [];
  const sizeBytes = typeof bytes === 'number' ? bytes : 0;
  if (answer <= contentLimits.hashFields && sizeBytes <= contentLimits.hashBytes)
    return [['HGETALL', key]];
  if (sizeBytes > answer * contentLimits.stringBytes) return [];
  return [
    ['HSCAN', key, 0, 'COUNT', hashSample.fields],
    ['HGET', key, hashSample.marker],
  ];
}

function isHiddenKey(answer: unknown): boolean {
  return isAclRefusal(answer) && answer.message.includes('access one of the keys');
}

function orThrow(answer: unknown): unknown {
  if (answer instanceof Error) throw answer;
  return answer;
}
