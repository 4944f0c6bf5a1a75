/**
 * Reads raw records, by keyspace page or by name. Uses a script where the server runs it and it sees
 * every key, and pipelines otherwise.
 */
import { groupBy } from '../../../base/domain/group-by.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Argument, Command, RequestOptions, Sender } from '../client/connection.ts';
import { isCrossSlot, isSlotSplit, tolerated, unreadable } from '../client/errors.ts';
import { isRejection, type ScriptKind } from '../client/support.ts';
import { announced, announceScanned } from '../client/own-reads.ts';
import { joined, keysSeenBy, parsePage, type Page } from './page.ts';
import { pipelinedKeys, pipelinedPage } from './pipelined-reader.ts';
import { keysScript, pageScript } from './scripts/read.ts';
import type { KeyFilter } from './scan/key-filter.ts';
import { slotOf } from '../client/hash-slot.ts';
import type { FencepostError } from '../../../base/domain/errors.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';

export interface PageRequest {
  readonly cursor: string;
  readonly filter: KeyFilter | undefined;
  /** Keys to scan. */
  readonly count: number;
  /** Lets a script count plain data instead of returning it; see scripts/plain-data.ts. */
  readonly discardData: boolean;
  /** Except short strings without a TTL. */
  readonly keepMarkers: boolean;
  /** False if the cursor is not from a script, because a proxy has cursors of its own. */
  readonly mayScript: boolean;
}

export interface PartialPage extends Page {
  /** Requested keys that could not be read. They may exist. */
  readonly unread: ReadonlyMap<Text, FencepostError>;
}

interface Script {
  readonly kind: ScriptKind;
  readonly words: readonly Argument[];
  /** The script returns its DBSIZE, which must match that of the endpoint. */
  readonly isVerified: boolean;
}

export class RecordReader {
  readonly #sender: Sender;
  #together: ((key: Text) => number) | undefined;

  /** @param together groups the keys that one script may read (on Redis Cluster, by slot) */
  constructor(sender: Sender, together?: (key: Text) => number) {
    this.#sender = sender;
    this.#together = together;
  }

  async page(request: PageRequest, how: RequestOptions): Promise<Page> {
    const { cursor, count, filter, discardData, keepMarkers } = request;
    const discard = discardData ? 1 + Number(keepMarkers) : 0;
    const matching = filter === undefined ? ['*'] : [filter.match, ...filter.luaParts];
    const words = [pageScript, 0, cursor, count, discard, ...matching];
    const script = { kind: 'page', words, isVerified: cursor === '0' } as const;
    const page =
      (request.mayScript ? await this.#run(script, how) : undefined) ??
      (await pipelinedPage(this.#sender, request, how));
    announceScanned(page.records);
    return page;
  }

  /** Reads named keys, including list and sorted set members. Absent keys have type `none`. */
  async keys(keys: readonly Text[], how: RequestOptions): Promise<Page> {
    return joined(
      await Promise.all(this.#groups(keys).map((group) => this.#keysTogether(group, how))),
    );
  }

  /** Like `keys`, but a Cluster node that fails affects only its own keys. */
  async available(keys: readonly Text[], how: RequestOptions): Promise<PartialPage> {
    const failures = new Map<Text, FencepostError>();
    const clustered = this.#together !== undefined;
    const read = (group: readonly Text[]): Promise<Page | []> =>
      this.#keysTogether(group, how).catch((error: unknown): [] => {
        if (!clustered) throw error;
        for (const key of group) failures.set(key, tolerated(error));
        return [];
      });
    try {
      const page = joined((await Promise.all(this.#groups(keys).map(read))).flat());
      const found = new Set(page.records.map(({ key }) => key));
      const missing = keys.filter((key) => !found.has(key));
      return {
        ...page,
        unread: new Map(missing.map((key) => [key, failures.get(key) ?? unreadable(key)])),
      };
    } catch (error) {
      if (clustered || tolerated(error).code !== 'cluster-node') throw error;
      // The target is a single node of a Cluster.
      this.#together = slotOf;
      return this.available(keys, how);
    }
  }

  #groups(keys: readonly Text[]): readonly (readonly Text[])[] {
    if (this.#together === undefined || keys.length === 0) return [keys];
    return [...groupBy(keys, this.#together).values()];
  }

  /** A script requires all keys on one node, so read them singly if a migration splits the slot. */
  async #keysTogether(keys: readonly Text[], how: RequestOptions): Promise<Page> {
    try {
      return await this.#keysAtOnce(keys, how);
    } catch (error) {
      if (!isSlotSplit(error)) throw error;
      return joined(await Promise.all(keys.map((key) => this.#keysAtOnce([key], how))));
    }
  }

  async #keysAtOnce(keys: readonly Text[], how: RequestOptions): Promise<Page> {
    // The client encodes a command faster if it contains no buffer.
    const raw = keys.map((key) => (key.includes('\\') ? textToBuffer(key) : key));
    const isVerified = keys.length > 1 && this.#together === undefined;
    const words = [keysScript, raw.length, ...raw, Number(isVerified)];
    const script = { kind: isVerified ? 'keys' : 'slot', words, isVerified } as const;
    return announced(
      keys,
      async () =>
        (await this.#run(script, how)) ?? pipelinedKeys(this.#sender, keys.map(textToBuffer), how),
    );
  }

  /** Returns undefined if the server rejects the script, or if the script may have missed keys. */
  async #run(script: Script, how: RequestOptions): Promise<Page | undefined> {
    const { kind, words, isVerified } = script;
    const { support } = this.#sender;
    const name = support.scriptCommand(kind);
    if (name === undefined) return undefined;
    const commands: Command[] = [[name, ...words]];
    if (isVerified) commands.push(['DBSIZE']);
    // A script cannot time itself: on newer servers, TIME is constant while it runs.
    if (kind === 'page') commands.push(['TIME']);
    const [reply, ...after] = await this.#sender.sendAll(commands, how);
    if (reply instanceof Error) {
      if (!isRejection(reply) && !isCrossSlot(reply)) throw reply;
      support.noteRejectedScript(kind, name);
      return this.#run(script, how);
    }
    if (isVerified && !support.verifyScript(keysSeenBy(reply), after[0])) return undefined;
    return parsePage(reply, kind === 'page' ? after.at(-1) : undefined);
  }
}
