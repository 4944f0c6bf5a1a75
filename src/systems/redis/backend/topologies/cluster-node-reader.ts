/** Reads the records of one node of a Redis Cluster. */
import type { LockDetail } from '../../../../locks/model/lock.ts';
import type { Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { ClusterNode } from '../../client/cluster-map.ts';
import type { ClusterSender } from '../../client/cluster-sender.ts';
import type { Cluster } from '../../client/cluster.ts';
import type { RequestOptions } from '../../client/connection.ts';
import { redirection } from '../../client/errors.ts';
import { slotOf } from '../../client/hash-slot.ts';
import type { Page } from '../page.ts';
import { RecordReader, type PageRequest } from '../reader.ts';
import type { RedisRecord } from '../../conventions/types.ts';

/**
 * Reads the pages of one node, which may store keys of slots that it does not serve. A key that has
 * migrated ahead of its slot is listed. A stale copy is skipped.
 */
export class NodeReader extends RecordReader {
  readonly #cluster: Cluster;
  readonly #node: ClusterNode;

  constructor(sender: ClusterSender, cluster: Cluster, node: ClusterNode) {
    super(sender, slotOf);
    this.#cluster = cluster;
    this.#node = node;
  }

  override async page(request: PageRequest, how: RequestOptions): Promise<Page> {
    const page = await super.page(request, how);
    const map = await this.#cluster.map(how.signal);
    const isOwn = ({ key }: RedisRecord): boolean => map.ownerOf(slotOf(key))?.id === this.#node.id;
    const foreign = page.records.filter((record) => !isOwn(record));
    if (foreign.length === 0) return page;
    const ahead: Text[] = [];
    for (const { key } of foreign) if (await this.#isAhead(key, how)) ahead.push(key);
    const elsewhere = await this.keys(ahead, how);
    return { ...page, records: [...page.records.filter(isOwn), ...elsewhere.records] };
  }

  /** Whether the slot's owner in the map redirects requests for this key. */
  async #isAhead(key: Text, how: RequestOptions): Promise<boolean> {
    const owner = await this.#cluster.ownerOf(key, how.signal);
    const [answer] = await owner.sendAll([['EXISTS', textToBuffer(key)]], how);
    return redirection(answer) !== undefined;
  }
}

/** Adds a note if the lock has already migrated to another node. */
export function withMove(seen: LockDetail, node: string | undefined): LockDetail {
  if (node === undefined) return seen;
  const text = `the lock's hash slot is migrating to ${node}, and the lock is already on that node`;
  return { ...seen, notes: [...seen.notes, { code: 'slot-moving', severity: 'info', text }] };
}
