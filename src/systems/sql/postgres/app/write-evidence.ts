/** Asks a PostgreSQL server what its replies do not show: whether a function may write, and whether it did. */
import type { SqlRow, WatchWrites } from '../../../../chaos/services/services.ts';
import type { FunctionCatalog } from '../../app/proxy.ts';
import type { PostgresPool } from '../client/connection.ts';

type Use = PostgresPool['use'];

/** Only a volatile function can write. Of the built-in ones, few do, but many take a lock or change the session. */
const harmlessFunctions = `SELECT proname AS name, bool_and(provolatile <> 'v'
  OR proname ~ '^(random|gen_random_uuid|clock_timestamp|timeofday|pg_sleep)$') AS pure
  FROM pg_proc GROUP BY 1 HAVING bool_and(
  provolatile <> 'v' OR (pronamespace = 'pg_catalog'::regnamespace
    AND proname !~ '^(lo_(creat|unlink|trunc|put|import|from)|lowrite$|setval$|query_to_)'))`;

/** Built-in objects have lower IDs. */
const userFunctions = 'SELECT proname AS name FROM pg_proc WHERE oid >= 16384';

/** A transaction gets an ID at its first write, and the snapshot changes when it ends. */
const transactionState = `SELECT txid_current_snapshot()::text AS snapshot,
  (SELECT backend_xid::text FROM pg_stat_activity WHERE pid = $1) AS xid`;

/** A function that is created later counts as one that may write. */
export async function readFunctions(use: Use): Promise<FunctionCatalog> {
  const { rows } = await use((client) => client.query<SqlRow>(harmlessFunctions));
  const harmless = new Set(rows.map((row) => row['name']));
  const pure = new Set(rows.filter((row) => row['pure'] === 't').map((row) => row['name']));
  return {
    mayWrite: (name) => !harmless.has(name),
    isPure: (name) => pure.has(name),
    async prepareProxy() {
      // If the server is down, the program's own connection shows that.
      const own = await use((client) => client.query<SqlRow>(userFunctions)).catch(() => undefined);
      for (const row of own?.rows ?? []) pure.delete(row['name']);
    },
  };
}

export function postgresWatch(use: Use): WatchWrites {
  return async ({ backendId = 0 }) => {
    const read = async (): Promise<SqlRow> =>
      (await use((client) => client.query<SqlRow>(transactionState, [backendId]))).rows[0] ?? {};
    const before = await read();
    return async () => {
      if (before['xid'] !== null) return undefined;
      const after = await read();
      return after['xid'] !== null || after['snapshot'] !== before['snapshot'];
    };
  };
}
