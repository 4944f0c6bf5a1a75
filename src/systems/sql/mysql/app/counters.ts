/** Reads and advances the AUTO_INCREMENT columns and sequences of a temporary MySQL or MariaDB server. */
import { advanced, type CounterRange } from '../../app/counter-room.ts';
import type { SendSql } from '../../app/read-tables.ts';
import { hasCounter, ownColumns, ownTables, source } from './catalog.ts';

const counters = `SELECT ${source} AS source, AUTO_INCREMENT AS next ${ownTables}
  AND (TABLE_TYPE = 'SEQUENCE' OR AUTO_INCREMENT IS NOT NULL)`;
const countedColumns = `SELECT ${source} AS source, DATA_TYPE AS type, COLUMN_TYPE AS declared,
  COLUMN_DEFAULT AS initial ${ownColumns} AND (${hasCounter} OR COLUMN_DEFAULT LIKE '%nextval(%')`;
const bits: Readonly<Record<string, bigint>> = {
  tinyint: 8n,
  smallint: 16n,
  mediumint: 24n,
  int: 32n,
};
const sequenceRunOut = 4084;

interface Counter {
  readonly source: string;
  readonly isSequence: boolean;
  readonly next: string;
}

/** MySQL caches the statistics of a table for a day. MariaDB skips this comment. */
export const freshCounters = '/*!80003 , information_schema_stats_expiry = 0 */';

async function listCounters(send: SendSql): Promise<readonly Counter[]> {
  await send(`SET @fencepost = 0 ${freshCounters}`);
  const all: Counter[] = [];
  for (const row of await send(counters)) {
    const source = row['source'] ?? '';
    const next = row['next'] ?? (await nextOfSequence(send, source));
    all.push({ source, isSequence: row['next'] === null, next });
  }
  return all;
}

/** The row of a sequence shows only the end of its cache, so this draws a value and puts it back. */
export async function nextOfSequence(send: SendSql, sequence: string): Promise<string> {
  const valueOf = async (query: string): Promise<string> => (await send(query))[0]?.['n'] ?? '';
  await send(`LOCK TABLES ${sequence} WRITE`);
  try {
    const next = await valueOf(`SELECT NEXTVAL(${sequence}) AS n`);
    await send(`ALTER SEQUENCE ${sequence} RESTART WITH ${next}`);
    return next;
  } catch (error) {
    if (!(error instanceof Error && 'errno' in error && error.errno === sequenceRunOut))
      throw error;
    return await valueOf(`SELECT next_not_cached_value AS n FROM ${sequence}`);
  } finally {
    await send('UNLOCK TABLES');
  }
}

export async function readCounters(send: SendSql): Promise<ReadonlyMap<string, string>> {
  return new Map((await listCounters(send)).map(({ source, next }) => [source, next]));
}

export async function advanceCounters(
  send: SendSql,
  steps: ReadonlyMap<string, number>,
): Promise<void> {
  for (const counter of await listCounters(send)) {
    const count = steps.get(counter.source);
    const next = count === undefined ? undefined : advanced(await rangeOf(send, counter), count);
    if (next === undefined) continue;
    await send(
      counter.isSequence
        ? `ALTER SEQUENCE ${counter.source} RESTART WITH ${next}`
        : `ALTER TABLE ${counter.source} AUTO_INCREMENT = ${next}`,
    );
  }
}

async function rangeOf(send: SendSql, counter: Counter): Promise<CounterRange> {
  const [sequence] = counter.isSequence ? await send(`SELECT * FROM ${counter.source}`) : [];
  const limits = (await send(countedColumns))
    .filter(({ source, initial }) =>
      counter.isSequence
        ? initial?.includes(`${counter.source})`) === true
        : source === counter.source && initial?.includes('nextval(') !== true,
    )
    .map(({ type, declared }) => {
      const sign = declared?.includes('unsigned') === true ? 0n : 1n;
      return 2n ** ((bits[type ?? ''] ?? 64n) - sign) - 1n;
    });
  const max = BigInt(sequence?.['maximum_value'] ?? 2n ** 63n);
  return {
    position: BigInt(counter.next),
    // An increment of 0 stands for the setting auto_increment_increment.
    increment: BigInt(sequence?.['increment'] ?? 0) || 1n,
    min: BigInt(sequence?.['minimum_value'] ?? 0),
    max: limits.reduce((a, b) => (b < a ? b : a), max),
  };
}
