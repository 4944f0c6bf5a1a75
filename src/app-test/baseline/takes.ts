/** Observes which requests of a worker remove something that was queued before it started. */
import type { SavedKey } from '../../services/server-data.ts';
import type { Instance } from '../instance/instance.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { Exchange } from '../traffic/trace.ts';

export interface Take {
  readonly exchange: Exchange;
  /** The list or set before the request. */
  readonly source: SavedKey;
}

/** A worker takes its first task within this many writes. */
const maxWatchedWrites = 200;

/** Reads the keys of each write before and after it. @returns a list that grows during the run */
export function watchTakes({ services, temporary }: Testbed, { gate }: Instance): readonly Take[] {
  const takes: Take[] = [];
  const before = new Map<Exchange, readonly SavedKey[]>();
  /** The size of each record at its first read. What the worker itself adds is no task of the user. */
  const firstSizes = new Map<string, number>();
  const read = async ({ channel, request: { records = [] } }: Exchange): Promise<SavedKey[]> => {
    const service = temporary.find((one) => one === services.get(channel));
    const names = records.map((record) => record.replace(/^\d+:/, ''));
    const keys = await service?.data?.saveKeys?.(names, 'exact').catch(() => undefined);
    return (keys ?? []).filter(({ record, isQueue }) => isQueue && records.includes(record));
  };
  const noteBefore = async (exchange: Exchange): Promise<void> => {
    const keys = await read(exchange);
    for (const record of exchange.request.records ?? [])
      if (!firstSizes.has(record)) firstSizes.set(record, sizeOf(keys, record));
    before.set(exchange, keys);
  };
  const noteAfter = async (exchange: Exchange, keys: readonly SavedKey[]): Promise<void> => {
    const after = await read(exchange);
    const source = keys.find(
      ({ record, rows }) => firstSizes.get(record) !== 0 && sizeOf(after, record) < rows.length,
    );
    if (source !== undefined) takes.push({ exchange, source });
  };
  gate.on('sending', (exchange) => {
    const { effect, records = [] } = exchange.request;
    if (effect === 'write' && records.length > 0 && before.size < maxWatchedWrites)
      gate.delay(exchange, noteBefore(exchange));
  });
  gate.on('replied', (exchange) => {
    const keys = before.get(exchange) ?? [];
    if (keys.length > 0) gate.delay(exchange, noteAfter(exchange, keys));
  });
  return takes;
}

function sizeOf(keys: readonly SavedKey[], record: string): number {
  return keys.find((key) => key.record === record)?.rows.length ?? 0;
}
