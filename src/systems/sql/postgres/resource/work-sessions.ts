/** The workers' connections. They are reused, because a new backend costs more than a whole order. */
import type { ClientConfig, FieldDef } from 'pg';
import type {
  StatementReply,
  WorkSession,
  WorkValue,
} from '../../../../chaos/services/work-database.ts';
import type { SqlAccess } from '../../../../chaos/services/services.ts';
import { DatabaseError, PostgresConnection } from '../client/connection.ts';
import { withClockAhead } from './clock.ts';
import type { DeadlockDetector } from './deadlocks.ts';

const applicationName = 'fencepost worker';
const advisoryLocks = "SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND granted";
const sessionFacts =
  'SELECT pg_backend_pid() AS pid, EXISTS (SELECT FROM pg_trigger WHERE tgdeferrable AND NOT tgisinternal) AS defers';

interface WorkerConnection {
  readonly client: PostgresConnection;
  readonly pid: number;
  readonly hasDeferredTriggers: boolean;
}

export class WorkSessions {
  readonly #config: ClientConfig;
  readonly #timeoutMs: number;
  readonly #sql: SqlAccess;
  readonly #deadlocks: DeadlockDetector;
  readonly #idle: WorkerConnection[] = [];
  readonly #typeNames = new Map<number, string>();

  /** @param timeoutMs replaces `query_timeout`, for the reason given at `PostgresConnection.send` */
  constructor(
    config: ClientConfig,
    timeoutMs: number,
    sql: SqlAccess,
    deadlocks: DeadlockDetector,
  ) {
    this.#deadlocks = deadlocks;
    this.#config = { ...config, application_name: applicationName };
    this.#timeoutMs = timeoutMs;
    this.#sql = sql;
  }

  async open(): Promise<WorkSession> {
    const connection = this.#idle.pop() ?? (await this.#connect());
    const { client, pid, hasDeferredTriggers } = connection;
    let unanswered = 0;
    const counted = async <T>(request: Promise<T>): Promise<T> => {
      unanswered += 1;
      const reply = await this.#inTime(request).catch(async (error: unknown) => {
        // After a timeout, the statement is still running.
        if (error instanceof DatabaseError) unanswered -= 1;
        throw await this.#deadlocks.errorOf(pid, error);
      });
      unanswered -= 1;
      return reply;
    };
    /** The open transaction. Its first statement fixes its time. */
    let transaction: { aheadMs?: number } | undefined;
    const end = (statement: 'COMMIT' | 'ROLLBACK'): Promise<unknown> => {
      transaction = undefined;
      return counted(client.send(statement));
    };
    return {
      id: pid,
      begin() {
        transaction = {};
        return counted(client.sendAhead('BEGIN'));
      },
      run: (parts, clockAheadMs = 0) => {
        if (transaction !== undefined) transaction.aheadMs ??= clockAheadMs;
        return counted(this.#run(client, parts, clockAheadMs, transaction?.aheadMs));
      },
      runDeferred: hasDeferredTriggers
        ? () => counted(client.send('SET CONSTRAINTS ALL IMMEDIATE'))
        : undefined,
      commit: () => end('COMMIT'),
      rollback: () => end('ROLLBACK'),
      hadAdvisoryLock: async () =>
        (await this.#sql.query(`${advisoryLocks} AND pid = ${pid}`)).length > 0,
      close: () => (unanswered > 0 ? this.#terminate(connection) : this.#keep(connection)),
    };
  }

  async closeIdle(): Promise<void> {
    await Promise.all(this.#idle.splice(0).map(({ client }) => client.end()));
  }

  /** After a timeout, the request is still running, so the connection must not be used again. */
  #inTime<T>(request: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        reject(new Error('Query read timeout'));
      }, this.#timeoutMs);
      request.then(resolve, reject).finally(() => {
        clearTimeout(timer);
      });
    });
  }

  async #connect(): Promise<WorkerConnection> {
    const client = new PostgresConnection(this.#config);
    await client.connect();
    const { rows } = await this.#inTime(client.queryOne(sessionFacts)).catch((error: unknown) => {
      client.abort();
      throw error;
    });
    return {
      client,
      pid: Number(rows[0]?.['pid']),
      hasDeferredTriggers: rows[0]?.['defers'] === 't',
    };
  }

  async #keep(connection: WorkerConnection): Promise<void> {
    const { client } = connection;
    try {
      if (client.getTransactionStatus() !== 'I') await this.#inTime(client.sendAhead('ROLLBACK'));
      await this.#inTime(client.send('DISCARD ALL'));
      this.#idle.push(connection);
    } catch {
      client.abort();
    }
  }

  /** A busy backend does not notice that its client has gone. A pooler may have lent it to another program. */
  async #terminate({ client, pid }: WorkerConnection): Promise<void> {
    client.abort();
    const statement = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE pid = ${pid} AND application_name = '${applicationName}'`;
    await this.#sql.query(statement).catch(() => undefined);
  }

  async #run(
    client: PostgresConnection,
    parts: readonly (string | WorkValue)[],
    clockAheadMs: number,
    transactionAheadMs: number | undefined,
  ): Promise<StatementReply> {
    const values: unknown[] = [];
    // Without its type, the parameter in `$1 + 10` would be a 32-bit integer.
    const bound = parts.map((part) =>
      typeof part === 'string' ? part : `($${values.push(part.value)}::${part.type})`,
    );
    const text = withClockAhead(bound.join(''), clockAheadMs, transactionAheadMs);
    const { rows, rowCount, fields } = await client.send<(string | null)[]>({
      text,
      values,
      rowMode: 'array',
    });
    const [row] = rows;
    const types = await this.#typesOf(client, fields);
    return {
      rowCount: rowCount ?? undefined,
      columns: fields.map(({ name }, at) => [
        name,
        { value: row?.[at] ?? null, type: types[at] ?? 'text' },
      ]),
      rows,
      isFalse: types.join() === 'boolean' && row?.[0] !== 't',
    };
  }

  async #typesOf(
    client: PostgresConnection,
    fields: readonly FieldDef[],
  ): Promise<readonly (string | undefined)[]> {
    const oids = fields.map(({ dataTypeID }) => dataTypeID);
    if (oids.some((oid) => !this.#typeNames.has(oid))) {
      const { rows } = await client.query<{ oid: string; name: string }>(
        'SELECT oid, format_type(oid, -1) AS name FROM unnest($1::oid[]) AS oid',
        [oids],
      );
      for (const { oid, name } of rows) this.#typeNames.set(Number(oid), name);
    }
    return oids.map((oid) => this.#typeNames.get(oid));
  }
}
