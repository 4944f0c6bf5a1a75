/**
 * Reads raw records, by keyspace page or by name. Uses EVAL_RO, and falls back to EVAL and then to
 * pipelines. It tries each, because the command table does not show an account's permissions.
 */
import { groupBy } from '../../../domain/group-by.ts';
import type { Text } from '../../../domain/text.ts';
import type { Command, RequestOptions, Sender } from '../client/connection.ts';
import {
  isAclRefusal,
  isSlotSplit,
  isUnknownCommand,
  tolerated,
  unreadable,
} from '../client/errors.ts';
import { announced, announceScanned } from './own-reads.ts';
import { joined, parsePage, type Page } from './page.ts';
import { pipelinedKeys, pipelinedPage } from './pipelined-reader.ts';
import { keysScript, pageScript } from './scripts/read.ts';
import type { KeyFilter } from './scan/key-filter.ts';
import { slotOf } from '../client/hash-slot.ts';
import type { FencepostError } from '../../../domain/errors.ts';
import { textToBuffer } from '../../../platform/text-buffer.ts';

export interface PageRequest {
  readonly cursor: string;
  readonly filter: KeyFilter | undefined;
  /** Keys to scan. */
  readonly count: number;
  /** Lets a script count plain data instead of returning it; see scripts/plain-data.ts. */
  readonly discardData: boolean;
  /** Except short strings without a TTL. */
  readonly keepMarkers: boolean;
}

export interface PartialPage extends Page {
  /** Requested keys that could not be read. They may exist. */
  readonly unread: ReadonlyMap<Text, FencepostError>;
}

type Method = 'EVAL_RO' | 'EVAL' | 'pipeline';
const nextMethod: Readonly<Record<Method, Method | undefined>> = {
  EVAL_RO: 'EVAL',
  EVAL: 'pipeline',
  pipeline: undefined,
};

/** Each service words its restrictions differently, so any unclassified error reply counts. */
function isScriptRejected(error: unknown): boolean {
  return isAclRefusal(error) || isUnknownCommand(error) || tolerated(error).code === 'server-error';
}

/** Remembers which read method this account may use. */
export class RecordReader {
  readonly #sender: Sender;
  #together: ((key: Text) => number) | undefined;
  /** Some services run only scripts that declare their keys, which a page script cannot do. */
  readonly #methods: Record<'page' | 'keys', Method> = { page: 'EVAL_RO', keys: 'EVAL_RO' };

  /** @param together groups the keys that one script may read (on Redis Cluster, by slot) */
  constructor(sender: Sender, together?: (key: Text) => number) {
    this.#sender = sender;
    this.#together = together;
  }

  /** Behind a sharding proxy, a script would see only the shard of its first key. */
  avoidScripts(): void {
    this.#methods.page = 'pipeline';
    this.#methods.keys = 'pipeline';
  }

  async page(request: PageRequest, how: RequestOptions): Promise<Page> {
    const { cursor, count, filter, discardData, keepMarkers } = request;
    const discard = discardData ? 1 + Number(keepMarkers) : 0;
    const matching = filter === undefined ? ['*'] : [filter.match, ...filter.luaParts];
    const page = await this.#read(
      'page',
      [pageScript, 0, cursor, count, discard, ...matching],
      () => pipelinedPage(this.#sender, request, how),
      how,
    );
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
    return announced(keys, () =>
      this.#read(
        'keys',
        [keysScript, raw.length, ...raw],
        () => pipelinedKeys(this.#sender, keys.map(textToBuffer), how),
        how,
      ),
    );
  }

  async #read(
    kind: 'page' | 'keys',
    script: readonly (string | number | Buffer)[],
    byPipeline: () => Promise<Page>,
    how: RequestOptions,
  ): Promise<Page> {
    for (;;) {
      const method = this.#methods[kind];
      if (method === 'pipeline') return byPipeline();
      try {
        const command: Command = [method, ...script];
        if (kind === 'keys') return parsePage(await this.#sender.send(command, how));
        // A script cannot time itself: on newer servers, TIME is constant while it runs.
        const [reply, timeAfter] = await this.#sender.sendAll([command, ['TIME']], how);
        if (reply instanceof Error) throw reply;
        return parsePage(reply, timeAfter);
      } catch (error) {
        const next = nextMethod[method];
        if (next === undefined || !isScriptRejected(error)) throw error;
        // A concurrent request may already have changed the method.
        if (this.#methods[kind] === method) this.#methods[kind] = next;
      }
    }
  }
}
