/** Who blocks whom on metadata locks. The server lists their holders and waiters, but not the conflicts. */
import type { Gap, Reader, Wait } from '../../backend/dialect.ts';
import { Rejected, type Row } from '../../client/connection.ts';

export const maxRows = 100_000;

const instrumentRemedy =
  'start the server with performance_schema=ON and performance_schema_instrument=wait/lock/metadata/sql/mdl=ON';

/** Rows of object name, connection ID, status, object type, schema and mode, or why there are none. */
export async function readMetadataLocks(
  { connection, signal }: Reader,
  condition: string,
): Promise<readonly Row[] | Gap> {
  try {
    // While the instrument is off, the table is empty and no error is reported.
    const [enabled] = await connection.readRow(
      `SELECT i.ENABLED FROM performance_schema.setup_instruments i, performance_schema.setup_consumers c
        WHERE i.NAME = 'wait/lock/metadata/sql/mdl' AND c.NAME = 'global_instrumentation' AND c.ENABLED = 'YES'`,
      signal,
    );
    if (enabled !== 'YES')
      return { reason: 'metadata lock instrumentation is off', remedy: instrumentRemedy };
    // OWNER_THREAD_ID is not the ID that KILL takes.
    return await connection.read(
      `SELECT COALESCE(NULLIF(m.OBJECT_NAME, ''), m.OBJECT_SCHEMA), t.PROCESSLIST_ID, m.LOCK_STATUS, m.OBJECT_TYPE, m.OBJECT_SCHEMA, m.LOCK_TYPE
        FROM performance_schema.metadata_locks m JOIN performance_schema.threads t ON t.THREAD_ID = m.OWNER_THREAD_ID
        WHERE ${condition} AND m.LOCK_STATUS IN ('GRANTED', 'PENDING') LIMIT ${maxRows}`,
      signal,
    );
  } catch (error) {
    if (!(error instanceof Rejected)) throw error;
    return {
      reason: 'this account is not allowed to read performance_schema',
      remedy: 'grant SELECT on performance_schema.*',
    };
  }
}

const writes = ['SHARED_WRITE', 'SHARED_WRITE_LOW_PRIO'];
const upgradable = ['SHARED_UPGRADABLE', 'SHARED_NO_WRITE', 'SHARED_NO_READ_WRITE'];

/** The weaker modes that each mode excludes. EXCLUSIVE excludes all. */
const excluded: Readonly<Record<string, readonly string[]>> = {
  SHARED: ['INTENTION_EXCLUSIVE'],
  SHARED_UPGRADABLE: ['SHARED_UPGRADABLE'],
  SHARED_READ_ONLY: writes,
  SHARED_NO_WRITE: [...writes, ...upgradable],
  SHARED_NO_READ_WRITE: [...writes, ...upgradable, 'SHARED_READ', 'SHARED_READ_ONLY'],
};

function excludes(mode: string, other: string): boolean {
  // MariaDB's modes of FLUSH TABLES WITH READ LOCK.
  if (mode.startsWith('BACKUP_FTWRL')) return !other.startsWith('BACKUP_FTWRL');
  return mode === 'EXCLUSIVE' || excluded[mode]?.includes(other) === true;
}

interface Request {
  readonly id: string;
  readonly mode: string;
  readonly isGranted: boolean;
}

/** The holders in the way of a request, or else the stronger requests in the queue. */
function blockersOf(mode: string, others: readonly Request[]): readonly Request[] {
  const granted = others.filter(({ isGranted }) => isGranted);
  const holders = granted.filter((one) => excludes(one.mode, mode) || excludes(mode, one.mode));
  if (holders.length > 0) return holders;
  const queued = others.filter((one) => one.mode !== mode && excludes(one.mode, mode));
  // MariaDB reports LOCK TABLES READ as an ordinary read, so only a single reader is certain.
  return queued.length === 0 && granted.length === 1 && writes.includes(mode) ? granted : queued;
}

export type Conflict = Pick<Wait, 'awaited' | 'name' | 'table' | 'blockers'>;

/** By waiter. */
export function metadataConflicts(rows: readonly Row[]): ReadonlyMap<string, Conflict> {
  const objects = new Map<string, Request[]>();
  const requests = rows.map(([name = null, id, status, type, schema, mode]) => {
    const key = JSON.stringify([type, schema, name]);
    const all = objects.get(key) ?? [];
    objects.set(key, all);
    const request = { id: String(id), mode: String(mode), isGranted: status === 'GRANTED' };
    // MariaDB does not name the schema of a schema lock.
    if (id !== null && !(type === 'SCHEMA' && (name ?? '') === '')) all.push(request);
    return { ...request, name, type: String(type), all };
  });
  const conflicts = new Map<string, Conflict>();
  for (const { id, mode, name, type, all } of requests.filter((one) => !one.isGranted)) {
    const isNamed = type === 'USER LEVEL LOCK';
    conflicts.set(id, {
      awaited: isNamed ? `GET_LOCK lock ${name ?? ''}` : describeLock(type, name ?? '', mode),
      name: isNamed ? (name ?? undefined) : undefined,
      blockers: blockersOf(
        mode,
        all.filter((one) => one.id !== id),
      ).map((one) => one.id),
    });
  }
  return conflicts;
}

function describeLock(type: string, name: string, mode: string): string {
  if (name !== '') return `the metadata lock of ${type.toLowerCase()} ${name}`;
  // These modes ask for the global read lock. Any other waits for its holder.
  const isFlush = mode === 'SHARED' || mode.startsWith('BACKUP_FTWRL');
  return ['GLOBAL', 'COMMIT', 'BACKUP'].includes(type) && !isFlush
    ? 'the global read lock (FLUSH TABLES WITH READ LOCK)'
    : 'the metadata lock of the server';
}
