/** One scan of the keyspace. The next page is requested while the caller works on this one. */
import { pacer } from '../../../../locks/pacer.ts';
import type { Page } from '../page.ts';
import type { PageRequest, RecordReader } from '../reader.ts';
import { nextPageKeys, pageKeys } from './page-size.ts';

export interface Scan extends Pick<PageRequest, 'filter' | 'discardData' | 'keepMarkers'> {
  readonly ratePerSecond: number | undefined;
}

export async function* scanPages(
  reader: RecordReader,
  { filter, discardData: mayDiscard, keepMarkers, ratePerSecond = Infinity }: Scan,
  signal: AbortSignal,
): AsyncGenerator<Page> {
  const pace = pacer(ratePerSecond, signal);
  // A rate limit is spread over each second.
  const maxKeys = Math.ceil(Math.min(ratePerSecond, Math.max(pageKeys.first, ratePerSecond / 10)));
  let discardData = mayDiscard;
  let keys = pageKeys.first;
  let roundTripMs = Infinity;
  const request = async (cursor: string, mayScript: boolean): Promise<Page> => {
    const sentMs = performance.now();
    const count = Math.min(keys, maxKeys);
    const page = await reader.page(
      { cursor, filter, discardData, keepMarkers, count, mayScript },
      { signal },
    );
    const { scanned, serverMs } = page;
    roundTripMs = Math.min(roundTripMs, performance.now() - sentMs - (serverMs ?? 0));
    keys = nextPageKeys({ scanned, serverMs, roundTripMs });
    // Few keys of a sparse page are read, so it is cheap even if it cannot be timed.
    if (serverMs === undefined && keysRead(page) < scanned / 10) keys = pageKeys.untimed;
    // Keys come in hash order, so one page shows whether discarding is worth its cost.
    if (page.records.length + page.hidden > (page.discarded ?? 0)) discardData = false;
    return page;
  };
  let next: Promise<Page> | undefined = request('0', true);
  while (next !== undefined) {
    const page: Page = await next;
    await pace(filter === undefined ? keysRead(page) : page.scanned);
    next = page.cursor === '0' ? undefined : request(page.cursor, page.isScripted === true);
    // It is awaited later, or never if the caller stops.
    next?.catch(() => undefined);
    yield page;
  }
}

function keysRead({ records, discarded = 0 }: Page): number {
  return records.length + discarded;
}
