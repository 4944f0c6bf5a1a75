/** Checks that each connection keeps one server session, which a pooler in transaction mode does not provide. */
import type { ClientConfig } from 'pg';
import { UsageError } from '../../../../base/domain/errors.ts';
import { displayEndpoint, type Endpoint } from '../../../../base/domain/target.ts';
import { cannotConnect } from '../../client/failures.ts';
import { PostgresConnection } from '../client/connection.ts';

const queryTimeoutMs = 10_000;

/**
 * Workers are identified by their server sessions, and a session lock reserves the database.
 * @throws {UsageError} `bad-resource`
 * @throws {TargetError} if the server is unreachable
 */
export async function requireOwnSessions(config: ClientConfig, endpoint: Endpoint): Promise<void> {
  const sharing = await findSharing({ ...config, query_timeout: queryTimeoutMs }).catch(
    (cause: unknown) => {
      throw cannotConnect('PostgreSQL', endpoint, cause);
    },
  );
  if (sharing === undefined) return;
  throw new UsageError(
    `each worker requires its own PostgreSQL session, but at ${displayEndpoint(endpoint)}, ${sharing}; nothing was changed`,
    {
      code: 'bad-resource',
      hint: "This is a pooler in transaction or statement mode. Use the database's direct address, or a pool in session mode.",
    },
  );
}

/** A pool that reuses its latest session shares one. A pool that rotates them changes one. */
async function findSharing(config: ClientConfig): Promise<string | undefined> {
  const [first, second] = [new PostgresConnection(config), new PostgresConnection(config)];
  try {
    await first.connect();
    await second.connect();
    const [own, repeated, other] = [await pidOf(first), await pidOf(first), await pidOf(second)];
    if (own === other) return `two connections shared the server process ${own}`;
    const later = own === repeated ? await pidOf(first) : repeated;
    return own === later
      ? undefined
      : `one connection moved from the server process ${own} to ${later}`;
  } finally {
    first.abort();
    second.abort();
  }
}

async function pidOf(client: PostgresConnection): Promise<number> {
  const { rows } = await client.queryOne('SELECT pg_backend_pid() AS pid');
  return Number(rows[0]?.['pid']);
}
