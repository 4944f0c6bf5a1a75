/** Ends a session: with KILL, or on Amazon RDS with the procedure that replaces it. */
import { valueOf } from '../../../../base/domain/known.ts';
import type { Preflight } from '../../../../locks/model/release.ts';
import type { Reader, DatabaseSession } from '../../backend/dialect.ts';
import { orUnknown, Rejected } from '../../client/connection.ts';
import { readPrivileges, type HasPrivilege } from './grants.ts';
import { syntax } from './syntax.ts';
import { isMariaDb } from './version.ts';

const unknownThreadError = '1094';

type Method = 'kill-own' | 'kill' | 'rds' | 'none';

async function methodFor(
  { connection, signal }: Reader,
  { details }: DatabaseSession,
  has: HasPrivilege,
): Promise<Method> {
  const [user, rdsProcedures] = await connection.readRow(
    `SELECT SUBSTRING_INDEX(USER(), '@', 1), (SELECT COUNT(*) FROM information_schema.ROUTINES
      WHERE ROUTINE_SCHEMA = 'mysql' AND ROUTINE_NAME = 'rds_kill')`,
    signal,
  );
  if (user === details['user']) return 'kill-own';
  if (has('global', 'CONNECTION ADMIN', 'SUPER')) return 'kill';
  return rdsProcedures !== '0' && has('anywhere', 'EXECUTE') ? 'rds' : 'none';
}

export async function mayEndSession(reader: Reader, session: DatabaseSession): Promise<Preflight> {
  const has = await readPrivileges(reader);
  const method = await methodFor(reader, session, has);
  const { version } = reader.database;
  if (method === 'none') {
    const privilege = isMariaDb(reader.database) ? 'CONNECTION ADMIN' : 'CONNECTION_ADMIN';
    return {
      result: 'denied',
      reason: `this account is not allowed to end session ${session.id}`,
      remedy: `grant it ${privilege}, or on Amazon RDS, EXECUTE on mysql.rds_kill`,
    };
  }
  const hasSystemUsers = !/^MariaDB|^MySQL 5\./.test(version);
  return method === 'kill' && hasSystemUsers && !has('global', 'SYSTEM USER')
    ? checkSystemUser(reader, session)
    : { result: 'ok' };
}

/** Only an account with SYSTEM_USER can end the session of another. */
async function checkSystemUser(
  { connection, signal }: Reader,
  { id, details }: DatabaseSession,
): Promise<Preflight> {
  // A session does not show which of the accounts with its user name it belongs to.
  const [accounts = '0', system] =
    valueOf(
      await orUnknown(
        connection.readRow(
          `SELECT COUNT(DISTINCT GRANTEE), COUNT(DISTINCT IF(PRIVILEGE_TYPE = 'SYSTEM_USER', GRANTEE, NULL))
            FROM information_schema.USER_PRIVILEGES WHERE SUBSTRING_INDEX(GRANTEE, '@', 1) = ${syntax.literal(`'${details['user'] ?? ''}'`)}`,
          signal,
        ),
      ),
    ) ?? [];
  if (accounts !== '0' && system === '0') return { result: 'ok' };
  if (accounts !== '0' && system === accounts) {
    return {
      result: 'denied',
      reason: `session ${id} belongs to an account with SYSTEM_USER`,
      remedy: 'release it with an account that has SYSTEM_USER too',
    };
  }
  return {
    result: 'unchecked',
    reason: `the server will refuse to end session ${id} if its account has SYSTEM_USER`,
    remedy: 'to check this in advance, grant SELECT on mysql.*',
  };
}

export async function endSession(
  reader: Reader,
  session: DatabaseSession,
  condition: string,
  generation: number,
): Promise<boolean> {
  const method = await methodFor(reader, session, await readPrivileges(reader));
  const id = `IF(${condition}, ${Number(session.id)}, 0)`;
  try {
    // A restarted server reuses IDs, so this must go over the connection that read the lock.
    await reader.connection.write(
      method === 'rds' ? `CALL mysql.rds_kill(${id})` : `KILL CONNECTION ${id}`,
      reader.signal,
      generation,
    );
    return true;
  } catch (error) {
    if (error instanceof Rejected && error.serverCode === unknownThreadError) return false;
    throw error;
  }
}
