/** Computes the writes of a release from watched keys, because a transaction cannot branch. */
import type { ReleaseOptions } from '../../../../locks/model/release.ts';
import { parseText, type Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { Argument, Command } from '../../client/connection.ts';
import { asArray, asText } from '../../client/replies.ts';
import type {
  RedisGrant,
  RedisMessage,
  RedisRelease,
  RedisTidy,
  WordPair,
} from '../../conventions/types.ts';
import {
  publishCommands,
  type Prepared,
  type ScriptlessReply,
  type Transaction,
} from './transaction.ts';

export const collectionCommands = {
  hash: { size: 'HLEN', remove: 'HDEL' },
  zset: { size: 'ZCARD', remove: 'ZREM' },
  set: { size: 'SCARD', remove: 'SREM' },
} as const;

/** A hash keeps its TTL if a holder has more reentrant holds than this. */
const maxHolds = 100;

export class ReleaseWrites {
  readonly #transaction: Transaction;
  readonly #grant: RedisGrant;
  readonly #release: RedisRelease;
  readonly #hold: ReleaseOptions['hold'];
  readonly #writes: Command[] = [];
  readonly #values = { fence: '', count: '', now: 0 };
  #state: 'emptied' | 'remaining' = 'emptied';

  constructor(
    transaction: Transaction,
    grant: RedisGrant,
    release: RedisRelease,
    hold: ReleaseOptions['hold'],
  ) {
    this.#transaction = transaction;
    this.#grant = grant;
    this.#release = release;
    this.#hold = hold;
  }

  async prepare(floor = 0n): Promise<Prepared | ScriptlessReply> {
    const { alsoDelete, tidy = [] } = this.#release;
    if (!(await this.#raiseFence(floor)))
      return ['refused', 'ERR the fence counter holds no number', ''];
    this.#values.now = (await this.#transaction.serverTimeMs()) ?? 0;
    if (this.#hold === undefined) await this.#remove();
    else await this.#replace(this.#hold);
    for (const key of alsoDelete) this.#write('DEL', key);
    for (const step of tidy) {
      if (this.#applies(step) && !(await this.#tidy(step))) {
        return ['refused', 'ERR the permit counter cannot be read as an integer', ''];
      }
    }
    this.#appendHistory();
    const messages = this.#hold === undefined ? await this.#wakeWaiters() : [];
    return {
      writes: this.#writes,
      finish: async () => ['released', this.#values.fence, ...(await this.#notify(messages))],
    };
  }

  async #notify(messages: readonly Command[]): Promise<ScriptlessReply> {
    const reply = await this.#transaction.notify(messages);
    const { publishInCase = [] } = this.#release;
    if (this.#hold !== undefined || publishInCase.length === 0) return reply;
    const [receivers] = await this.#transaction.notify(this.#publishCommands(publishInCase));
    return [Number(reply[0]) + Math.max(0, Number(receivers)), ...reply.slice(1)];
  }

  #publishCommands(messages: readonly RedisMessage[]): Command[] {
    return messages
      .filter((one) => this.#applies(one))
      .flatMap(({ channel, message, sharded }) =>
        publishCommands(
          channel,
          typeof message === 'string' ? textToBuffer(parseText(message)) : this.#values.count,
          sharded === true,
        ),
      );
  }

  #write(command: string, key: Text, ...args: readonly Argument[]): void {
    this.#writes.push([command, textToBuffer(key), ...args]);
  }

  async #read(command: string, key: Text, ...args: readonly Argument[]): Promise<unknown> {
    const [reply] = await this.#transaction.read([[command, textToBuffer(key), ...args]]);
    return reply;
  }

  async #fieldNames(key: Text): Promise<Text[]> {
    return asArray(await this.#read('HKEYS', key), 'HKEYS').map((one) => asText(one, 'HKEYS'));
  }

  #applies({ when }: Pick<RedisTidy, 'when'>): boolean {
    return when === undefined || when === this.#state;
  }

  #expand(pairs: readonly WordPair[]): Buffer[] {
    const values = { ...this.#values, owner: '', ttlMs: '', ...this.#hold };
    return pairs
      .flat()
      .map((word) => textToBuffer('put' in word ? parseText(String(values[word.put])) : word.text));
  }

  /** False if the counter is invalid. */
  async #raiseFence(floor: bigint): Promise<boolean> {
    const { fenceKey } = this.#release;
    if (fenceKey === undefined) return true;
    const counter = await this.#transaction.counter(fenceKey);
    if (counter === undefined || counter < 0n || Number(floor) >= 2 ** 63) return false;
    if (counter < floor) this.#write('SET', fenceKey, String(floor));
    this.#write('INCR', fenceKey);
    this.#values.fence = String((counter < floor ? floor : counter) + 1n);
    return true;
  }

  async #remove(): Promise<void> {
    const { key, type, part } = this.#grant;
    if (part === undefined || type === 'string') {
      this.#write('DEL', key);
      return;
    }
    const { size, remove } = collectionCommands[type];
    for (const member of part.remove) this.#write(remove, key, textToBuffer(member));
    const leaving = [...new Set([...part.remove, ...part.idle])];
    const lookup = { hash: 'HGET', zset: 'ZSCORE', set: 'SISMEMBER' }[type];
    const found = await this.#transaction.read(
      leaving.map((one) => [lookup, textToBuffer(key), textToBuffer(one)]),
    );
    const present = found.filter((one) => one !== null && one !== 0).length;
    if (Number(await this.#read(size, key)) > present) this.#state = 'remaining';
    else if (part.idle.length > 0) this.#write('DEL', key);
  }

  async #replace({ owner, ttlMs }: NonNullable<ReleaseOptions['hold']>): Promise<void> {
    const { key } = this.#grant;
    const { hold } = this.#release;
    if (hold.as !== 'hash') {
      this.#write('SET', key, textToBuffer(owner), 'PX', ttlMs);
      return;
    }
    for (const field of await this.#fieldNames(key)) this.#write('HDEL', key, textToBuffer(field));
    this.#write('HSET', key, ...this.#expand(hold.fields));
    this.#write('PEXPIRE', key, ttlMs);
  }

  /** False if a counter is invalid. */
  async #tidy({ command, key, argument }: RedisTidy): Promise<boolean> {
    if (command === 'OUTLIVE') await this.#expireWithLastHold(key, argument);
    else if (command === 'DELIF') {
      const value = await this.#read('GET', key);
      if (Buffer.isBuffer(value) && value.equals(textToBuffer(argument))) this.#write('DEL', key);
    } else this.#write(command, key, textToBuffer(argument));
    if (command !== 'INCRBY') return true;
    const counter = await this.#transaction.counter(key);
    if (counter !== undefined) this.#values.count = String(counter + BigInt(argument));
    return counter !== undefined;
  }

  async #expireWithLastHold(key: Text, pattern: Text): Promise<void> {
    const removed = new Set(this.#grant.part?.remove);
    const fields = (await this.#fieldNames(key)).filter((field) => !removed.has(field));
    const counts = await this.#transaction.read(
      fields.map((field) => ['HGET', textToBuffer(key), textToBuffer(field)]),
    );
    if (counts.some((count) => Number(count) > maxHolds)) return;
    const star = pattern.lastIndexOf('*');
    const holdKeys = fields.flatMap((field, at) =>
      Array.from({ length: Number(counts[at]) }, (_, index) =>
        textToBuffer(
          parseText(`${pattern.slice(0, star)}${field}${pattern.slice(star + 1)}${index + 1}`),
        ),
      ),
    );
    // These keys need no WATCH: a renewal also touches the hash.
    const ttlsMs = await this.#transaction.attempt(holdKeys.map((one) => ['PTTL', one]));
    if (ttlsMs.some((one) => one instanceof Error || one === -1)) return;
    const longestMs = ttlsMs.map(Number).reduce((a, b) => Math.max(a, b), 0);
    if (longestMs > 0) this.#write('PEXPIRE', key, longestMs);
    else {
      this.#write('DEL', key);
      this.#state = 'emptied';
    }
  }

  #appendHistory(): void {
    const { history } = this.#release;
    if (history === undefined) return;
    for (const entry of this.#hold === undefined
      ? [history.released]
      : [history.released, history.held]) {
      this.#write(
        'XADD',
        history.key,
        'MAXLEN',
        '~',
        history.maxLength,
        '*',
        ...this.#expand(entry),
      );
    }
  }

  /** Adds the writes that wake waiters, and returns the messages to publish after the commit. */
  async #wakeWaiters(): Promise<Command[]> {
    const { publish, push, queue } = this.#release;
    for (const { key, value, ttlMs } of push) {
      this.#write('DEL', key);
      this.#write('LPUSH', key, value);
      this.#write('PEXPIRE', key, ttlMs);
    }
    const messages = this.#publishCommands(publish);
    return queue === undefined ? messages : [...messages, ...(await this.#advanceQueue(queue))];
  }

  async #advanceQueue({
    list,
    deadlines,
    channel,
    message,
  }: NonNullable<RedisRelease['queue']>): Promise<Command[]> {
    for (let index = 0; ; index += 1) {
      const head = await this.#read('LINDEX', list, index);
      if (!Buffer.isBuffer(head)) return [];
      const dueMs = await this.#read('ZSCORE', deadlines, head);
      const expired = dueMs !== null && Number(dueMs) <= this.#values.now;
      if (!expired)
        return publishCommands(parseText(`${channel}:${asText(head, 'LINDEX')}`), message, true);
      this.#write('LPOP', list);
      this.#write('ZREM', deadlines, head);
    }
  }
}
