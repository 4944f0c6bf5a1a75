/** PostgreSQL connection pools, for the business resource and for application dependencies. */
import pg from 'pg';

export function createPool(config: pg.PoolConfig): pg.Pool {
  // The pool discards a broken connection, and the query that uses it reports the error.
  const ignore = (): void => undefined;
  return new pg.Pool(config)
    .on('connect', (client) => client.on('error', ignore))
    .on('error', ignore);
}

export async function withClient<T>(
  pool: pg.Pool,
  work: (client: pg.PoolClient) => Promise<T>,
): Promise<T> {
  const client = await pool.connect();
  try {
    const result = await work(client);
    client.release();
    return result;
  } catch (error) {
    // Closing the connection rolls back any open transaction, even if it is out of sync.
    client.release(true);
    throw error;
  }
}
