/** The wait graph of the server, from InnoDB's lock waits and the metadata locks. */
import { amount } from '../../../../base/domain/amount.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import {
  preparedId,
  type Gap,
  type Reader,
  type Wait,
  type WaitingSession,
  type Waits,
} from '../../backend/dialect.ts';
import { longIdleMs, longWaitMs } from '../../backend/wait-graph.ts';
import { orUnknown, type Row } from '../../client/connection.ts';
import { activityRemedy, firstWords, readProcessList } from './activity.ts';
import { maxRows, metadataConflicts, readMetadataLocks, type Conflict } from './metadata-locks.ts';
import { isMariaDb } from './version.ts';

interface Transaction {
  readonly id: string;
  readonly sessionId: string;
  readonly started: string;
  readonly ageMs: number;
  readonly requestedLock: string | null;
  readonly hasLocks: boolean;
}

interface Conflicts {
  readonly byWaiter: ReadonlyMap<string, Conflict>;
  readonly gap?: Gap;
}

const isWaiting =
  "(STATE LIKE 'Waiting for %lock' OR STATE IN ('User lock', 'Waiting for table flush'))";

/** Sends at most nine statements, and two if no session waits and no transaction is old. */
export async function readWaits(reader: Reader, sessionId?: string): Promise<Waits> {
  const transactions = await readTransactions(reader);
  if (transactions === undefined) {
    const reason = 'blocking sessions cannot be listed: this account cannot see other sessions';
    return { sessions: new Map(), waits: new Map(), gap: { reason, remedy: activityRemedy } };
  }
  const rowWaiters = transactions.filter(({ requestedLock }) => requestedLock !== null);
  const waiters = await reader.connection.read(
    `SELECT ID, TIME * 1000, STATE, ${isWaiting} FROM information_schema.PROCESSLIST
      WHERE ${isWaiting} OR ID IN (${[0, ...rowWaiters.map((one) => Number(one.sessionId))].join(', ')})`,
    reader.signal,
  );
  const none: Conflicts = { byWaiter: new Map() };
  const rows = rowWaiters.length === 0 ? none : await rowConflicts(reader, transactions);
  const metadata = waiters.some((row) => row[3] === '1') ? await tableConflicts(reader) : none;
  const waits = new Map<string, Wait>();
  for (const [pid, ms, state, isMetadata] of waiters) {
    const [id, waitedMs] = [String(pid), Number(ms)];
    const conflict = (isMetadata === '1' ? metadata : rows).byWaiter.get(id);
    const awaited = isMetadata === '1' ? `a lock (${String(state)})` : 'a row lock';
    waits.set(id, { sessionId: id, waitedMs, awaited, blockers: [], ...conflict });
  }
  const ids = [...waits.values()].flatMap((wait) => [wait.sessionId, ...wait.blockers]);
  ids.push(...transactions.filter(({ ageMs }) => ageMs >= longIdleMs).map((one) => one.sessionId));
  if (sessionId !== undefined && sessionId !== reader.database.sessionId) ids.push(sessionId);
  return {
    waits,
    sessions: await readSessions(reader, new Set(ids), transactions),
    gap: unexplained(waits, transactions, rows.gap ?? metadata.gap),
  };
}

/** The oldest first. Undefined without PROCESS. InnoDB reports times in the zone of the system. */
async function readTransactions({
  connection,
  signal,
}: Reader): Promise<readonly Transaction[] | undefined> {
  const rows = await orUnknown(
    connection.read(
      `SELECT trx_id, trx_mysql_thread_id, trx_started, TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')),
        trx_requested_lock_id, trx_lock_structs FROM information_schema.INNODB_TRX ORDER BY trx_started`,
      signal,
    ),
  );
  return valueOf(rows)?.map(([id, sessionId, started, ageS, requestedLock = null, locks]) => ({
    id: String(id),
    sessionId: String(sessionId),
    started: String(started),
    ageMs: Math.max(0, Number(ageS) * 1000),
    requestedLock,
    hasLocks: locks !== '0',
  }));
}

async function rowConflicts(
  { connection, database, signal }: Reader,
  transactions: readonly Transaction[],
): Promise<Conflicts> {
  const source =
    isMariaDb(database) || database.version.startsWith('MySQL 5.')
      ? `requested_lock_id, blocking_trx_id, REPLACE(lock_table, '\`', '') FROM information_schema.INNODB_LOCK_WAITS
          LEFT JOIN information_schema.INNODB_LOCKS ON lock_id = requested_lock_id`
      : `REQUESTING_ENGINE_LOCK_ID, BLOCKING_ENGINE_TRANSACTION_ID, CONCAT(OBJECT_SCHEMA, '.', OBJECT_NAME) FROM performance_schema.data_lock_waits w
          LEFT JOIN performance_schema.data_locks l ON l.ENGINE_LOCK_ID = w.REQUESTING_ENGINE_LOCK_ID AND l.ENGINE = w.ENGINE`;
  const edges = await orUnknown(connection.read(`SELECT ${source} LIMIT ${maxRows * 5}`, signal));
  if (edges.kind === 'unknown') {
    const gap = { reason: edges.reason, remedy: 'grant SELECT on performance_schema.*' };
    return { byWaiter: new Map(), gap };
  }
  const holders = holdersById(transactions);
  const blockers = new Map(transactions.map((one) => [one.requestedLock, new Set<string>()]));
  const tables = new Map<string | null, string>();
  const ownSchema = `${database.name}.`;
  for (const [lock = null, transaction, table = null] of edges.value) {
    if (table !== null)
      tables.set(lock, table.slice(table.startsWith(ownSchema) ? ownSchema.length : 0));
    const holder = holders.get(transaction);
    if (holder !== undefined) blockers.get(lock)?.add(holder);
  }
  return {
    byWaiter: new Map(
      transactions.map(({ sessionId, requestedLock }) => {
        const table = tables.get(requestedLock);
        const awaited = table === undefined ? 'a row lock' : `a row of ${table}`;
        return [sessionId, { awaited, table, blockers: [...(blockers.get(requestedLock) ?? [])] }];
      }),
    ),
  };
}

/** MariaDB gives every transaction that has only read the ID 0. If several have locks, the holder is unknown. */
function holdersById(
  transactions: readonly Transaction[],
): ReadonlyMap<unknown, string | undefined> {
  const holders = new Map<string, string | undefined>();
  for (const { id, sessionId, hasLocks, requestedLock } of transactions) {
    if (!hasLocks || (id === '0' && requestedLock !== null)) continue;
    const holder = sessionId === '0' ? preparedId : sessionId;
    holders.set(id, holders.has(id) ? undefined : holder);
  }
  return holders;
}

async function tableConflicts(reader: Reader): Promise<Conflicts> {
  const rows = await readMetadataLocks(reader, 'TRUE');
  return 'reason' in rows
    ? { byWaiter: new Map(), gap: rows }
    : { byWaiter: metadataConflicts(rows) };
}

/** A brief wait without a blocker has probably ended between two reads. */
function unexplained(
  waits: Waits['waits'],
  transactions: readonly Transaction[],
  gap: Gap | undefined,
): Gap | undefined {
  const open = [...waits.values()].filter(
    ({ blockers, waitedMs = 0 }) =>
      blockers.length === 0 && (gap !== undefined || waitedMs >= longWaitMs),
  );
  const [first] = open;
  if (first === undefined) return undefined;
  const suspects = transactions
    .filter(({ sessionId }) => !waits.has(sessionId) && sessionId !== '0')
    .slice(0, 3)
    .map(({ sessionId }) => `blocker:${sessionId}`);
  const check =
    suspects.length === 0
      ? 'check SHOW PROCESSLIST'
      : `check the oldest open transactions with \`fencepost show\`: ${suspects.join(', ')}`;
  return {
    reason: `the blocker of ${amount(open.length, 'session')} is unknown (session ${first.sessionId} waits for ${first.awaited}): ${gap?.reason ?? 'the server does not report it'}`,
    remedy: gap === undefined ? check : `${gap.remedy}, or ${check}`,
  };
}

/** Only performance_schema has the application, and the last statement of an idle session. */
async function readSessions(
  reader: Reader,
  ids: ReadonlySet<string>,
  transactions: readonly Transaction[],
): Promise<Waits['sessions']> {
  const list = [...ids].map(Number).filter(Number.isFinite).join(', ');
  if (list === '') return new Map();
  const optional = async (statement: string): Promise<ReadonlyMap<unknown, Row[number]>> => {
    const rows = valueOf(await orUnknown(reader.connection.read(statement, reader.signal))) ?? [];
    return new Map(rows.map(([id, value = null]) => [id, value]));
  };
  const applications = await optional(
    `SELECT PROCESSLIST_ID, ATTR_VALUE FROM performance_schema.session_connect_attrs
      WHERE ATTR_NAME IN ('_client_name', 'program_name') AND PROCESSLIST_ID IN (${list}) ORDER BY ATTR_NAME = 'program_name'`,
  );
  const statements = await optional(
    `SELECT t.PROCESSLIST_ID, LEFT(s.SQL_TEXT, 1024) FROM performance_schema.events_statements_current s
      JOIN performance_schema.threads t USING (THREAD_ID) WHERE t.PROCESSLIST_ID IN (${list})`,
  );
  const open = new Map(transactions.map((one) => [one.sessionId, one]));
  return new Map(
    (await readProcessList(reader, `ID IN (${list})`)).map((session): [string, WaitingSession] => {
      const { id, details } = session;
      const [transaction, last = null] = [open.get(id), statements.get(id)];
      const statement = details['statement'] ?? (last && firstWords(last));
      return [
        id,
        {
          ...session,
          details: { ...details, application: applications.get(id) ?? null, statement },
          transaction: transaction && `${transaction.id} ${transaction.started}`,
          transactionAgeMs: transaction?.ageMs,
          // KILL accepts no subquery, so only the read before it checks the transaction.
          condition: 'TRUE',
        },
      ];
    }),
  );
}
