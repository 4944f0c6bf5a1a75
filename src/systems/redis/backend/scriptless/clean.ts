/** The cleanup of ../scripts/clean.ts, for an account or server without EVAL. */
import { parseText, type Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { Command, RequestOptions, Sender } from '../../client/connection.ts';
import { asArray, asText } from '../../client/replies.ts';
import type { StoredLeftovers } from '../release/leftovers.ts';
import {
  publishCommands,
  Transaction,
  type Prepared,
  type ScriptlessReply,
} from './transaction.ts';

type Entries = StoredLeftovers['entries'];

/** @param sender a connection that nothing else uses */
export function cleanWithoutScript(
  sender: Sender,
  stored: StoredLeftovers,
  how: RequestOptions,
): Promise<ScriptlessReply> {
  const { lock, entries, counter, wake } = stored;
  const keys = [
    counter,
    wake?.list,
    ...entries.flatMap(({ times, queue }) => [times, queue?.list]),
  ];
  const transaction = new Transaction(sender, how);
  return transaction.run(
    [lock, ...keys.filter((key) => key !== undefined)],
    async () =>
      (await compareDeadlines(transaction, entries)) ??
      (await compareQueues(transaction, entries)) ??
      prepare(transaction, stored),
  );
}

async function compareDeadlines(
  transaction: Transaction,
  entries: Entries,
): Promise<ScriptlessReply | undefined> {
  const nowMs = await transaction.serverTimeMs();
  if (nowMs === undefined) return ['refused', 'TIME was refused', 0];
  const scores = await transaction.read(
    entries.map(({ times, member }) => ['ZSCORE', textToBuffer(times), textToBuffer(member)]),
  );
  const changed = entries.find(
    ({ dueMs }, at) => scores[at] === null || Number(scores[at]) !== dueMs || dueMs > nowMs,
  );
  return changed && ['changed', textToBuffer(changed.member), 'was removed or renewed'];
}

async function compareQueues(
  transaction: Transaction,
  entries: Entries,
): Promise<ScriptlessReply | undefined> {
  for (const list of new Set(entries.flatMap(({ queue }) => queue?.list ?? []))) {
    const [reply] = await transaction.read([['LRANGE', textToBuffer(list), 0, -1]]);
    const members = asArray(reply, 'LRANGE').map((one) => asText(one, 'LRANGE'));
    const queued = new Set(members);
    const moved =
      membersAt(entries, list, 'head').find((member, at) => members[at] !== member) ??
      membersAt(entries, list, 'absent').find((member) => queued.has(member));
    if (moved !== undefined)
      return ['changed', textToBuffer(moved), 'has another position in the queue'];
  }
  return undefined;
}

function membersAt(entries: Entries, list: Text, place: 'head' | 'absent'): Text[] {
  return entries
    .filter(({ queue }) => queue?.list === list && queue.place === place)
    .map(({ member }) => member);
}

async function prepare(
  transaction: Transaction,
  stored: StoredLeftovers,
): Promise<Prepared | ScriptlessReply> {
  const { lock, entries, counter } = stored;
  const isHeld = async (): Promise<boolean> =>
    (await transaction.read([['EXISTS', textToBuffer(lock)]]))[0] === 1;
  if (entries.length === 0 && (await isHeld()))
    return ['changed', textToBuffer(lock), 'is held again'];
  const writes: Command[] = [];
  for (const { times, member, queue } of entries) {
    writes.push(['ZREM', textToBuffer(times), textToBuffer(member)]);
    if (queue?.place === 'head') writes.push(['LPOP', textToBuffer(queue.list)]);
  }
  let permits: string | undefined;
  if (counter !== undefined && entries.length > 0) {
    const value = await transaction.counter(counter);
    if (value === undefined)
      return ['refused', 'ERR the permit counter cannot be read as an integer', 0];
    writes.push(['INCRBY', textToBuffer(counter), entries.length]);
    permits = String(value + BigInt(entries.length));
  }
  const messages =
    permits === undefined && (await isHeld())
      ? []
      : await wakeMessages(transaction, stored, permits);
  return {
    writes,
    finish: async () => ['cleaned', entries.length, ...(await transaction.notify(messages))],
  };
}

async function wakeMessages(
  transaction: Transaction,
  { wake, entries }: StoredLeftovers,
  permits: string | undefined,
): Promise<Command[]> {
  if (wake === undefined) return [];
  const { channel, list } = wake;
  const message = permits ?? wake.message;
  if (list === undefined) return publishCommands(channel, message, true);
  const [head] = await transaction.read([
    ['LINDEX', textToBuffer(list), membersAt(entries, list, 'head').length],
  ]);
  return head === null
    ? []
    : publishCommands(parseText(`${channel}:${asText(head, 'LINDEX')}`), message, true);
}
