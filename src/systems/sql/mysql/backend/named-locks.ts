/** GET_LOCK locks. Their names are server-wide, and only instrumentation can list them. */
import { valueOf } from '../../../../base/domain/known.ts';
import { stringToText, type Text } from '../../../../base/domain/text.ts';
import type {
  SessionClaim,
  DatabaseInfo,
  Gap,
  Reader,
  DatabaseSession,
  SessionLocks,
} from '../../backend/dialect.ts';
import { golangMigrateKey, javaHashCode, railsKey } from '../../backend/known-keys.ts';
import { maxMigrationRows, rawText } from '../../backend/rows.ts';
import { orUnknown, Rejected, type Row } from '../../client/connection.ts';
import { readProcessList } from './activity.ts';
import { endSession, mayEndSession } from './kill.ts';
import { maxRows, readMetadataLocks } from './metadata-locks.ts';
import { syntax } from './syntax.ts';
import { isMariaDb } from './version.ts';

const rowLockedErrors = ['1205', '3572'];

/** MySQL stores names in lower case. MariaDB keeps their case. */
const storedName = (name: string, database: DatabaseInfo): string =>
  isMariaDb(database) ? name : name.toLowerCase();

/** MariaDB's metadata_lock_info plugin shows holders only. Undefined if it is not installed. */
async function readPlugin({
  connection,
  database,
  signal,
}: Reader): Promise<readonly Row[] | undefined> {
  if (!isMariaDb(database)) return undefined;
  const statement = `SELECT TABLE_SCHEMA, THREAD_ID, 'GRANTED' FROM information_schema.METADATA_LOCK_INFO WHERE LOCK_TYPE = 'User lock' LIMIT ${maxRows}`;
  return valueOf(await orUnknown(connection.read(statement, signal)));
}

/** IS_USED_LOCK requires no privilege and no instrumentation. */
async function readByName(
  { connection, database, signal }: Reader,
  name: Text | undefined,
): Promise<readonly Row[]> {
  const isValid = (one: string): boolean =>
    one !== '' &&
    (isMariaDb(database)
      ? Buffer.byteLength(one) <= 192
      : /^[^\u{10000}-\u{10ffff}]{1,64}$/u.test(one));
  const names = [...knownKeys(database).keys(), storedName(rawText(name ?? ''), database)].filter(
    isValid,
  );
  const holders = await connection.readRow(
    `SELECT ${names.map((one) => `IS_USED_LOCK(${syntax.literal(one)})`).join(', ')}`,
    signal,
  );
  return holders.flatMap((id, index) => (id === null ? [] : [[names[index] ?? '', id, 'GRANTED']]));
}

/** By ID, the longest in its current state first. */
async function readSessions(
  reader: Reader,
  ids: ReadonlySet<number>,
): Promise<ReadonlyMap<string, DatabaseSession>> {
  if (ids.size === 0) return new Map();
  const sessions = await readProcessList(reader, `ID IN (${[...ids].join(', ')})`);
  return new Map(sessions.map((session) => [session.id, session]));
}

/**
 * InnoDB does not list row locks that nobody waits for. A shared lock, held for one statement,
 * finds them without any privilege beyond SELECT.
 */
async function hasLockedRow(
  { connection, database, signal }: Reader,
  table: string,
): Promise<boolean> {
  let clause = isMariaDb(database) ? 'LOCK IN SHARE MODE NOWAIT' : 'FOR SHARE NOWAIT';
  // These versions wait for the lock timeout instead.
  if (/ (?:5|10\.[0-2])\./.test(database.version)) clause = 'LOCK IN SHARE MODE';
  try {
    await connection.read(`SELECT * FROM ${table} LIMIT ${maxMigrationRows} ${clause}`, signal);
    return false;
  } catch (error) {
    if (error instanceof Rejected && rowLockedErrors.includes(error.serverCode)) return true;
    throw error;
  }
}

function knownKeys(database: DatabaseInfo): ReadonlyMap<string, string> {
  const { name } = database;
  return new Map([
    ['prisma_migrate', 'Prisma'],
    [railsKey(name), 'Rails'],
    [golangMigrateKey(`${name}:schema_migrations`), 'golang-migrate'],
    [
      storedName(
        `Flyway-${javaHashCode(`${syntax.quote(name)}.\`flyway_schema_history\``)}`,
        database,
      ),
      'Flyway',
    ],
  ]);
}

function listingGap(instrumentGap: Gap, database: DatabaseInfo): Gap {
  const plugin = isMariaDb(database) ? "run INSTALL SONAME 'metadata_lock_info', or " : '';
  return {
    reason: `GET_LOCK locks cannot be listed: ${instrumentGap.reason}`,
    remedy: `${plugin}${instrumentGap.remedy}; \`fencepost show NAME\` works without it`,
  };
}

export const namedLocks: SessionLocks = {
  title: 'GET_LOCK lock',
  knownKeys,
  isFlywayKey: (name) => /^flyway--?\d+$/i.test(name),
  normalize: (name, database) => stringToText(storedName(rawText(name), database)),
  async read(reader, name) {
    const instrumented = await readMetadataLocks(reader, "m.OBJECT_TYPE = 'USER LEVEL LOCK'");
    const [listed, waitersGap] =
      'reason' in instrumented ? [[], instrumented] : [instrumented, undefined];
    const fromPlugin = await readPlugin(reader);
    const all = [...listed, ...(fromPlugin ?? []), ...(await readByName(reader, name))];
    // A lock has one holder: the latest read names it.
    const rows = [
      ...new Map(
        all.map((row) => [JSON.stringify([row[0], row[2] === 'GRANTED' || row[1]]), row]),
      ).values(),
    ];
    const sessions = await readSessions(reader, new Set(rows.map(([, id]) => Number(id))));
    const order = new Map([...sessions.keys()].map((id, index) => [id, index]));
    const rank = ([, id]: Row): number => order.get(String(id)) ?? order.size;
    const claims = rows
      .sort((a, b) => rank(a) - rank(b))
      .map(([lock, id, status]): SessionClaim => ({
        name: stringToText(lock ?? ''),
        granted: status === 'GRANTED',
        shared: false,
        session: sessions.get(String(id)) ?? {
          id: String(id),
          incarnation: null,
          host: null,
          details: {},
        },
        condition: `IS_USED_LOCK(${syntax.literal(lock ?? '')}) = ${Number(id)}`,
      }));
    if (rows.length >= maxRows) {
      const gap = {
        reason: `only ${maxRows} GET_LOCK locks were read`,
        remedy: 'use `fencepost show NAME`',
      };
      return { claims, locksGap: gap, waitersGap: gap };
    }
    return {
      claims,
      waitersGap,
      locksGap:
        fromPlugin === undefined
          ? waitersGap && listingGap(waitersGap, reader.database)
          : undefined,
    };
  },
  async readUncommitted(reader, { name, sql, isHeld, isLock }) {
    // The probe would also find locks on the other rows of the table.
    if (isLock !== 'TRUE') return [];
    const held = await reader.connection.read(
      `SELECT 1 FROM ${sql} WHERE ${isHeld} LIMIT 1`,
      reader.signal,
    );
    if (held.length > 0 || !(await hasLockedRow(reader, sql))) return [];
    const session = {
      label: 'open transaction',
      reason: 'an open transaction has changed or locked a row of the lock table',
      remedy:
        'stop the migration process, or find its session in information_schema.INNODB_TRX and KILL it',
    };
    return [{ name, granted: true, shared: false, session, condition: 'FALSE' }];
  },
  mayEnd: mayEndSession,
  end: endSession,
};
