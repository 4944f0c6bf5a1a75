/** Every PostgreSQL connection that fencepost opens, alone or in a pool. */
import pg from 'pg';
import { isLoopback } from '../../../../base/domain/target.ts';
import type { SqlRow } from '../../../../chaos/services/services.ts';

export const { DatabaseError, escapeIdentifier, escapeLiteral } = pg;

/** The methods that pg's own type declarations omit. */
interface CopyConnection {
  sendCopyFromChunk(chunk: Buffer): void;
  endCopyFrom(): void;
}

export interface PostgresConfig extends pg.ClientConfig {
  /** The user has turned TLS off. Default: whether `connectionString` does. */
  readonly isTlsOff?: boolean;
}

/** Whoever can decline TLS on the way can also ask for the password itself. */
export class ClearPasswordRefused extends Error {
  constructor() {
    super('the server asks for the password in clear text, which requires TLS or sslmode=disable');
  }
}

function turnsTlsOff({ connectionString = '' }: pg.ClientConfig): boolean {
  return /[?&](?:sslmode=disable|ssl=(?:0|false))(?:&|$)/.test(connectionString);
}

/** By default, values arrive as the server's own text. */
export class PostgresConnection extends pg.Client {
  constructor(config: PostgresConfig = {}) {
    super({ types: { getTypeParser: () => String }, ...config });
    // The active query reports a broken connection. An unhandled event would crash the process.
    this.on('error', () => undefined);
    const isLocal = this.host.startsWith('/') || isLoopback(this);
    if (this.ssl || isLocal || (config.isTlsOff ?? turnsTlsOff(config))) return;
    // This listener runs before the one with which pg sends the password.
    this.connection.on('authenticationCleartextPassword', () => {
      this.connection.stream.destroy(new ClearPasswordRefused());
    });
  }

  /** The extended protocol accepts one statement, which cannot leave a read-only transaction. */
  queryOne(text: string): Promise<pg.QueryResult<SqlRow>> {
    const statement = { text, queryMode: 'extended' };
    return this.query<SqlRow>(statement);
  }

  /**
   * As `query`, for requests that are sent very often. For a promise, and for `query_timeout`, pg assigns a
   * function literal to a property. V8 allocates that in its old generation, so the query and its rows
   * stay in memory until the next full collection.
   */
  send<Row extends pg.QueryResultRow = SqlRow>(
    query: string | pg.QueryConfig | pg.QueryArrayConfig,
  ): Promise<pg.QueryResult<Row>> {
    return new Promise((resolve, reject) => {
      this.query<Row>(query, (error: Error | null | undefined, result) => {
        if (error) reject(error);
        else resolve(result);
      });
    });
  }

  /**
   * In pipeline mode, this does not wait for the reply. An error closes the connection and fails the
   * next query, which the server may have run by then.
   */
  async sendAhead(text: string): Promise<void> {
    if (!this.pipeline) {
      await this.send(text);
      return;
    }
    const { stream } = this.connection;
    // The next query goes into the same write, which wakes the server once.
    stream.cork();
    process.nextTick(() => {
      stream.uncork();
    });
    this.send(text).catch((error: unknown) => {
      stream.destroy(error instanceof Error ? error : undefined);
    });
  }

  /** In pipeline mode, `end` would wait for the statement that is running. */
  abort(): void {
    this.connection.stream.destroy();
  }

  /** Runs `COPY … FROM stdin`. */
  copyIn(text: string, data: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const query = new pg.Query(text, (error) => {
        if (error) reject(error);
        else resolve();
      });
      const handleCopyInResponse = (connection: CopyConnection): void => {
        connection.sendCopyFromChunk(Buffer.from(data));
        connection.endCopyFrom();
      };
      this.query(Object.assign(query, { handleCopyInResponse }));
    });
  }
}

export type PostgresWork<T> = (connection: PostgresConnection) => Promise<T>;

export class PostgresPool extends pg.Pool {
  constructor(config: pg.PoolConfig & PostgresConfig) {
    super({ ...config, Client: PostgresConnection });
    // The pool discards a broken connection.
    this.on('error', () => undefined);
  }

  async use<T>(work: PostgresWork<T>): Promise<T> {
    const connection = await this.connect();
    if (!(connection instanceof PostgresConnection))
      throw new TypeError('pg ignored the Client option');
    try {
      const result = await work(connection);
      connection.release();
      return result;
    } catch (error) {
      // Closing the connection rolls back any open transaction, even if it is out of sync.
      connection.release(true);
      throw error;
    }
  }
}
