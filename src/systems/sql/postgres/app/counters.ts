/** Reads and advances the sequences of a temporary PostgreSQL server. */
import type { Counters, DataRow } from '../../../../chaos/services/server-data.ts';
import { advanced } from '../../app/counter-room.ts';
import { escapeLiteral, type PostgresConnection } from '../client/connection.ts';
import { fileOf, inEachDatabase, rowsOf, sourceOf, type UseDatabase } from './databases.ts';

/** The largest value that every column can hold which owns the sequence, or has it in its default. */
const columnLimit = `SELECT min(CASE coalesce(nullif(typbasetype, 0), atttypid)
    WHEN 'int2'::regtype THEN 32767 WHEN 'int4'::regtype THEN 2147483647
    WHEN 'numeric'::regtype THEN trunc(10::numeric ^ (((size >> 16) & 65535) - (size & 2047))) - 1
    WHEN 'varchar'::regtype THEN trunc(10::numeric ^ least(size, 20)) - 1
    WHEN 'bpchar'::regtype THEN trunc(10::numeric ^ least(size, 20)) - 1 END)
  FROM pg_attribute JOIN pg_type t ON t.oid = atttypid,
    LATERAL (SELECT nullif(greatest(atttypmod, typtypmod), -1) - 4 AS size) s
  WHERE (attrelid, attnum) IN (
    SELECT refobjid, refobjsubid FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = seqrelid
    UNION ALL SELECT adrelid, adnum FROM pg_depend JOIN pg_attrdef d ON d.oid = objid
      WHERE classid = 'pg_attrdef'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = seqrelid)`;

const ownSequences = `FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid WHERE relpersistence <> 't'`;
const sequences = `SELECT current_database() || ' ' || seqrelid::regclass AS name, ${sourceOf('c')} AS source,
  seqcache > 1 AS cached, relpersistence = 'p' AS logged, ${fileOf('c')} AS file ${ownSequences}`;
const range = (source: string): string => `SELECT seqincrement AS increment,
    greatest(seqmin, -(${columnLimit})) AS min, least(seqmax, (${columnLimit})) AS max
  FROM pg_sequence WHERE seqrelid = ${escapeLiteral(source)}::regclass`;

export interface SequenceState {
  readonly name: string;
  readonly source: string;
  readonly value: string;
  readonly isCalled: boolean;
  /** Each session draws several values at once. */
  readonly isCached: boolean;
  readonly file: string;
  /** The next value that is drawn writes to the log, which normally happens for one in 32. */
  readonly logsNext: boolean;
}

export async function readSequences(client: PostgresConnection): Promise<readonly SequenceState[]> {
  const all = await rowsOf(client, `${sequences} ORDER BY 1`);
  if (all.length === 0) return [];
  const states = await client.query<DataRow>(
    all.map(({ source }) => `SELECT last_value, is_called, log_cnt FROM ${source ?? ''}`).join(';'),
  );
  // pg returns a list of results if there are several statements.
  return [states].flat().map(({ rows: [row = {}] }, index) => {
    const { name, source, file, cached, logged } = all[index] ?? {};
    return {
      name: name ?? '',
      source: source ?? '',
      value: row['last_value'] ?? '',
      isCalled: row['is_called'] === 't',
      isCached: cached === 't',
      file: file ?? '',
      logsNext: logged === 't' && row['log_cnt'] === '0',
    };
  });
}

export function setSequence({ source, value, isCalled }: SequenceState): string {
  return `SELECT setval(${escapeLiteral(source)}, '${value}', ${String(isCalled)})`;
}

export function postgresCounters(use: UseDatabase): Counters {
  return {
    async read() {
      const all = (await inEachDatabase(use, readSequences)).flat();
      return new Map(
        all.map(({ name, value, isCalled }) => [name, `${value} ${String(isCalled)}`]),
      );
    },
    async advance(steps) {
      await inEachDatabase(use, async (client) => {
        for (const sequence of await readSequences(client)) {
          const count = steps.get(sequence.name);
          if (count !== undefined) await advance(client, sequence, count);
        }
      });
    },
  };
}

async function advance(
  client: PostgresConnection,
  sequence: SequenceState,
  steps: number,
): Promise<void> {
  const [row] = await rowsOf(client, range(sequence.source));
  const number = (column: string): bigint => BigInt(row?.[column] ?? 0);
  const position = BigInt(sequence.value);
  const next = advanced(
    { position, increment: number('increment'), min: number('min'), max: number('max') },
    steps,
  );
  if (next !== undefined) await client.query(setSequence({ ...sequence, value: String(next) }));
}
