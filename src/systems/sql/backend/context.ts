/** What one listing or inspection works with. */
import { groupBy } from '../../../base/domain/group-by.ts';
import { known } from '../../../base/domain/known.ts';
import type { ServerView } from '../../../locks/model/lock.ts';
import type { SqlConnection } from '../client/connection.ts';
import { sessionLockId } from '../conventions/built-in.ts';
import type { Claims, DatabaseInfo, DatabaseSession, Dialect, Reader } from './dialect.ts';
import { recognitionOf, type Origin } from './row-snapshot.ts';
import type { SessionLock } from './session-snapshot.ts';
import type { Catalogue } from './tables.ts';

export interface SqlContext extends Reader, Origin {
  readonly dialect: Dialect;
  readonly catalogue: Catalogue;
  /** False if the user's context leaves out the convention of session locks. */
  readonly readsSessions: boolean;
  readonly readsBlockers: boolean;
  readonly readsClaims: boolean;
}

export function isPooled({ handshakeId }: SqlConnection, { sessionId }: DatabaseInfo): boolean {
  return handshakeId !== sessionId;
}

export function serverView(connection: SqlConnection, database: DatabaseInfo): ServerView {
  return {
    endpoint: connection.endpoint,
    role: known(database.readOnly ? 'replica' : 'primary'),
    ...(isPooled(connection, database) && { via: 'a connection pooler' }),
    ...(database.readOnly && {
      doubts: [
        'this server is read-only: its rows may be stale, and it does not see the session locks of the primary',
      ],
    }),
  };
}

/** Groups claims by lock. */
export function sessionLocks(
  { dialect: { sessions }, database }: SqlContext,
  { claims, waitersGap }: Claims,
): readonly SessionLock[] {
  const byName = groupBy(claims, ({ name }) => name);
  const tools = sessions.knownKeys(database);
  return [...byName].map(([name, group]) => {
    const tool = sessions.isFlywayKey(name) ? 'Flyway' : tools.get(name);
    const title = tool === undefined ? sessions.title : `${tool} migration lock`;
    return {
      ref: { name },
      recognition: recognitionOf({ id: sessionLockId, title }),
      claims: group,
      waitersGap,
      isMigration: tool !== undefined,
    };
  });
}

/** Behind a pooler, any of our statements can run in the holder's session, which then has our name. */
export function showsOwnStatement(
  { id, details }: DatabaseSession,
  { sessionId }: DatabaseInfo,
): boolean {
  return id === sessionId || /^fencepost-\d+$/.test(details['application'] ?? '');
}
