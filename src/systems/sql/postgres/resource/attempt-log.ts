/**
 * Reads the write attempts that the user's resource logs in the PostgreSQL table or view
 * `lock_attempts`. Never writes.
 */
import {
  errorMessage,
  Interrupted,
  TargetError,
  UsageError,
} from '../../../../base/domain/errors.ts';
import { redactUrl } from '../../../../base/domain/redact.ts';
import { checkResourceUrl } from '../../resource-url.ts';
import { searchPathOf } from '../../../../base/domain/postgres-location.ts';
import { DatabaseError, PostgresConnection, type PostgresWork } from '../client/connection.ts';

/** One attempt, accepted or refused. */
export interface LoggedAttempt {
  /** Unix time in ms, by the database clock. */
  readonly atMs: number;
  readonly accepted: boolean;
  readonly fence: bigint | undefined;
  readonly owner: string | undefined;
  readonly worker: string | undefined;
  readonly action: string | undefined;
  readonly subject: string | undefined;
  readonly operationId: string | undefined;
  /** Why it was refused. */
  readonly code: string | undefined;
}

/** The maximum number of attempts read per lock, newest first. */
const maxAttempts = 100_000;

export interface ReadOptions {
  readonly connectTimeoutMs: number;
  readonly signal: AbortSignal;
}

/**
 * Returns the attempts under a lock, oldest first.
 * @param names the lock's possible names in the log
 * @throws {UsageError} `bad-resource`, `no-attempt-log`
 * @throws {TargetError} `resource-unreachable`
 */
export async function readAttemptLog(
  url: string,
  names: readonly string[],
  options: ReadOptions,
): Promise<readonly LoggedAttempt[]> {
  const rows = await reading(url, options, async (client) => {
    const found = await client.query<Row>(
      `SELECT *, extract(epoch FROM at)::text AS at_epoch_s
        FROM lock_attempts WHERE lock = ANY($1) ORDER BY at DESC LIMIT $2`,
      [names, maxAttempts],
    );
    return found.rows;
  });
  return rows.map(attemptOf).reverse();
}

/** Rows can appear out of order, because each has the start time of its transaction. */
const settledAfter = '1 minute';

/**
 * Returns a function that counts, per lock, the attempts rejected as stale since its first call.
 * Settled rows are not read again.
 * @throws as `readAttemptLog`, on each call
 */
export function countStaleRefusals(
  url: string,
  options: ReadOptions,
): () => Promise<ReadonlyMap<string, number>> {
  const settled = new Map<string, number>();
  let since: string | undefined;
  const refused = "NOT accepted AND code LIKE 'stale%'";
  return () =>
    reading(url, options, async (client) => {
      const { rows: times } = await client.query<Record<'now' | 'past', string>>(
        `SELECT now()::text AS now, greatest($1::timestamptz, now() - interval '${settledAfter}')::text AS past`,
        [since ?? null],
      );
      const [time] = times;
      if (time === undefined) throw badLog('the database did not report its time');
      const first = since === undefined;
      const { rows } = await client.query<Record<'lock' | 'count' | 'old', string>>(
        `SELECT lock, count(*) AS count, count(*) FILTER (WHERE at < $2) AS old
          FROM lock_attempts WHERE at >= $1 AND ${refused} GROUP BY lock`,
        [since ?? time.now, time.past],
      );
      const counts = new Map(settled);
      for (const { lock, count, old } of rows) {
        const before = settled.get(lock) ?? 0;
        counts.set(lock, before + Number(count));
        settled.set(lock, before + Number(old));
      }
      since = first ? time.now : time.past;
      return counts;
    });
}

type Row = Readonly<Record<string, unknown>>;

async function reading<T>(
  url: string,
  { connectTimeoutMs, signal }: ReadOptions,
  use: PostgresWork<T>,
): Promise<T> {
  checkResourceUrl(url);
  const client = new PostgresConnection({
    connectionString: url,
    application_name: 'fencepost reader',
    connectionTimeoutMillis: connectTimeoutMs,
    statement_timeout: 30_000,
  });
  const stop = (): void => void client.end();
  signal.addEventListener('abort', stop);
  try {
    await client.connect();
    await client.query('BEGIN READ ONLY');
    const searchPath = searchPathOf(new URL(url));
    if (searchPath !== undefined)
      await client.query("SELECT set_config('search_path', $1, true)", [searchPath]);
    return await use(client);
  } catch (error) {
    if (signal.aborted) throw new Interrupted({ definite: true, cause: error });
    throw failure(url, error);
  } finally {
    signal.removeEventListener('abort', stop);
    await client.end().catch(() => undefined);
  }
}

function attemptOf(row: Row): LoggedAttempt {
  const { at_epoch_s: atS, accepted, fence } = row;
  if (typeof atS !== 'string') throw badLog('"at" is empty in a row');
  if (!['t', 'f'].includes(String(accepted))) throw badLog('"accepted" is not a boolean');
  const text = (value: unknown): string | undefined =>
    typeof value === 'string' ? value : undefined;
  const number = text(fence);
  if (number !== undefined && !/^\d{1,20}$/.test(number)) throw badLog('"fence" is not an integer');
  return {
    atMs: Number(atS) * 1000,
    accepted: accepted === 't',
    fence: number === undefined ? undefined : BigInt(number),
    owner: text(row['owner']),
    worker: text(row['worker']),
    action: text(row['action']),
    subject: text(row['subject']),
    operationId: text(row['operation_id']),
    code: text(row['code']),
  };
}

/** SQLSTATE codes for a missing table, a missing column and a wrong column type. */
const missing: ReadonlySet<string | undefined> = new Set(['42P01', '42703', '42883']);

function failure(url: string, error: unknown): Error {
  if (error instanceof UsageError) return error;
  const reason = errorMessage(error);
  if (error instanceof DatabaseError && missing.has(error.code)) return badLog(reason, error);
  return new TargetError(`the resource ${redactUrl(url)} cannot be read: ${reason}`, {
    code: 'resource-unreachable',
    hint: 'use a PostgreSQL URL; the password can be in PGPASSWORD or ~/.pgpass',
    cause: error,
    definite: true,
  });
}

function badLog(reason: string, cause?: Error): UsageError {
  return new UsageError(`cannot read the resource's lock_attempts log: ${reason}`, {
    code: 'no-attempt-log',
    hint: 'create a table or view lock_attempts (lock text, at timestamptz, accepted boolean, and optionally fence, owner, worker, action, subject, operation_id, code)',
    cause,
  });
}
