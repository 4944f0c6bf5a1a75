/** Reads the entries of a queue in pages, without skipping one that stays in the queue meanwhile. */
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { Command } from '../../client/connection.ts';
import { asArray, asBuffer, asText } from '../../client/replies.ts';
import type { JobQueue } from '../../conventions/jobs/declaration.ts';
import type { JobReader } from './job-reader.ts';

export interface QueuePage {
  readonly entries: readonly { readonly value: Buffer; readonly field?: Buffer | undefined }[];
  /** Where the next page begins: an offset in a list, or a cursor. Undefined after the last page. */
  readonly next: string | undefined;
}

/** The size of a job is not yet known when the first page is read. */
const firstPageEntries = 32;
const maxPageEntries = 1000;
const pageBytes = 512 * 1024;

/** Reads the jobs that have just entered a list, or that are due first in a sorted set. */
export function firstPageCommand(queue: JobQueue): Command {
  return queue.type === 'zset'
    ? ['ZRANGE', textToBuffer(queue.key), 0, firstPageEntries - 1]
    : pageCommand(queue, '0', firstPageEntries);
}

export function toFirstPage(queue: JobQueue, reply: unknown): QueuePage {
  if (queue.type !== 'zset') return toPage(queue, reply, '0', firstPageEntries);
  const entries = buffersOf(reply).map((value) => ({ value }));
  // Ranks shift when jobs become due, so the set is then scanned from its start.
  return { entries, next: entries.length < firstPageEntries ? undefined : '0' };
}

export async function* pagesAfter(
  reader: JobReader,
  queue: JobQueue,
  first: QueuePage,
): AsyncGenerator<QueuePage> {
  let page = first;
  let count = firstPageEntries;
  while (page.next !== undefined) {
    count = nextCount(page, count);
    page = toPage(queue, await reader.send(pageCommand(queue, page.next, count)), page.next, count);
    yield page;
  }
}

function nextCount({ entries }: QueuePage, count: number): number {
  const bytes = entries.reduce((sum, { value }) => sum + value.length, 1);
  const fitting = Math.ceil((pageBytes * Math.max(1, entries.length)) / bytes);
  return Math.min(fitting, count * 4, maxPageEntries);
}

/** A list is read toward the end from which workers take jobs. A push then only repeats entries. */
function pageCommand(queue: JobQueue, position: string, count: number): Command {
  const key = textToBuffer(queue.key);
  if (queue.type !== 'list') {
    const scan = { zset: 'ZSCAN', set: 'SSCAN', hash: 'HSCAN' }[queue.type];
    return [scan, key, position, 'COUNT', count];
  }
  const offset = Number(position);
  return queue.takenFrom === 'tail'
    ? ['LRANGE', key, offset, offset + count - 1]
    : ['LRANGE', key, -offset - count, -offset - 1];
}

function toPage({ type }: JobQueue, reply: unknown, position: string, count: number): QueuePage {
  if (type === 'list') {
    const entries = buffersOf(reply).map((value) => ({ value }));
    return { entries, next: entries.length < count ? undefined : String(Number(position) + count) };
  }
  const [cursor, page] = asArray(reply, 'a scan');
  const items = buffersOf(page);
  const entries = items.flatMap((value, at) => {
    if (type === 'hash') return at % 2 === 1 ? { value, field: items[at - 1] } : [];
    return type === 'set' || at % 2 === 0 ? { value } : [];
  });
  const next = asText(cursor, 'a scan');
  return { entries, next: next === '0' ? undefined : next };
}

function buffersOf(reply: unknown): Buffer[] {
  return asArray(reply, 'a read of a queue').map((item) => asBuffer(item, 'a read of a queue'));
}
