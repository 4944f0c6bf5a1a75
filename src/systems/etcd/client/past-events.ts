/**
 * Replays the past events of a key range. A member sends each lagging watch one batch of 1,000
 * revisions every 100 ms, and scans its history once for all of them. Several watches at once
 * therefore shorten a long replay, and save the member most of those scans.
 */
import type { EtcdConnection } from './connection.ts';
import type { KeyRange } from './key-range.ts';
import { openWatch, readUntil, revisionOf, type KeyEvent } from './watch.ts';

const fullBatchEvents = 1000;
const watchesAtOnce = 10;

interface Span extends KeyRange {
  readonly first: bigint;
  readonly last: bigint;
}

interface Batch {
  readonly first: bigint;
  readonly events: readonly KeyEvent[];
  /** More events may follow. */
  readonly isFull: boolean;
  readonly compacted: bigint | undefined;
}

/**
 * Replays the events of a range from revision `first` to at least revision `last`.
 * @returns the compact revision, if compaction removed some of the events
 */
export async function replayEvents(
  connection: EtcdConnection,
  span: Span,
  consumer: { apply(events: readonly KeyEvent[]): void },
  signal: AbortSignal,
): Promise<bigint | undefined> {
  let next = span.first;
  let starts = [next];
  while (next <= span.last) {
    const batches = await Promise.all(
      starts.map((first) => readBatch(connection, { ...span, first }, signal)),
    );
    let stride = 0n;
    for (const { first, events, isFull, compacted } of batches) {
      // The events were denser than expected, so the next round reads this gap.
      if (first > next) break;
      const from = next;
      consumer.apply(events.filter((event) => revisionOf(event) >= from));
      if (!isFull) return compacted;
      const end = revisionOf(events.at(-1)) + 1n;
      if (end > next) next = end;
      // Batches that overlap by a tenth rarely leave a gap.
      stride = ((end - revisionOf(events[0])) * 9n) / 10n + 1n;
    }
    const from = next;
    starts = Array.from({ length: watchesAtOnce }, (_, at) => from + BigInt(at) * stride).filter(
      (first) => first <= span.last,
    );
  }
  return undefined;
}

async function readBatch(
  connection: EtcdConnection,
  { first, last, ...range }: Span,
  signal: AbortSignal,
): Promise<Batch> {
  const request = { ...range, startRevision: first, previous: false };
  const watch = await openWatch(connection, request, signal);
  const messages: (readonly KeyEvent[])[] = [];
  const isFull = (): boolean => (messages.at(-1)?.length ?? 0) >= fullBatchEvents;
  try {
    const compacted = await readUntil(watch, last, (events) => messages.push(events), isFull);
    return { first, events: messages.flat(), isFull: isFull(), compacted };
  } finally {
    watch.close();
  }
}
