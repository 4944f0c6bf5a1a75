/** One lazily opened database connection. It sends one statement at a time, and never resends one. */
import type { ConnectionOptions } from 'node:tls';
import pLimit from 'p-limit';
import { formatDuration } from '../../../base/domain/duration.ts';
import {
  errorMessage,
  type FencepostError,
  Interrupted,
  PermissionError,
  TargetError,
} from '../../../base/domain/errors.ts';
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import { displayEndpoint, type Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { untilAborted } from '../../../base/domain/waiting.ts';
import type { BackendOptions } from '../../../locks/backend.ts';
import { tlsPolicy } from './tls.ts';
import { packageFile } from '../../../base/platform/package-files.ts';

/** Every value is text, so that 64-bit numbers and microseconds are exact. */
export type Row = readonly (string | null)[];

export interface Result {
  readonly rows: readonly Row[];
  readonly changedRows: number;
}

/** `alone`: a read that is sent without any other statement, and so without the server's timeouts. */
type Access = 'read' | 'write' | 'alone';

/** A client library's connection. Statements run with statement and lock timeouts. */
export interface Client {
  /** Resolves with the session ID from the handshake. */
  connect(): Promise<string>;
  query(statement: string, access: Access): Promise<Result>;
  close(): void;
}

export type RejectionKind = 'denied' | 'invalid-value' | 'timeout' | 'other';

export interface SqlDriver {
  create(
    target: Target,
    options: BackendOptions,
    tls: ConnectionOptions | undefined,
    onLost: () => void,
  ): Client;
  /** Undefined unless the server answered with an error and kept the connection open. */
  rejection(error: unknown): { readonly kind: RejectionKind; readonly code: string } | undefined;
  connectFailure(error: unknown): 'login' | 'database' | 'no-tls' | undefined;
  /** Explains a login that the client library itself refused. */
  loginHint?(error: unknown): { readonly reason: string; readonly hint: string } | undefined;
}

const rejectionHints: Readonly<Record<RejectionKind, string>> = {
  denied: `grant the privileges in ${packageFile('docs/reference/sql.md')}, or use another account`,
  timeout: 'another transaction may hold a lock on the table or row; end it, or raise --timeout',
  'invalid-value': 'check the values of --set, or the columns in your conventions file',
  other:
    'if a constraint refused a release, choose other values with --set; otherwise see the server log',
};

/** The server rejected a statement, which had no effect. */
export class Rejected extends TargetError {
  readonly kind: RejectionKind;
  readonly serverCode: string;

  constructor(
    message: string,
    kind: RejectionKind,
    serverCode: string,
    hint = rejectionHints[kind],
  ) {
    super(message, { code: 'target-refused', hint, definite: true });
    this.kind = kind;
    this.serverCode = serverCode;
  }
}

/** Turns a rejected statement into an unknown fact. Connection failures are still thrown. */
export async function orUnknown<T>(read: Promise<T>): Promise<Known<T>> {
  try {
    return known(await read);
  } catch (error) {
    if (error instanceof Rejected) return unknown(error.message, error.remedy);
    throw error;
  }
}

/** Lets the server report its own statement timeout before the client gives up. */
const timeoutMarginMs = 500;

export class SqlConnection {
  readonly endpoint: string;
  /** Increases with every new connection. */
  generation = 0;
  /** A pooler reports an ID of its own here, which differs from the server's session ID. */
  handshakeId = '';
  /** The optional columns that this account was refused, or that the server lacks. */
  readonly #unavailable = new Map<string, Rejected>();
  readonly #driver: SqlDriver;
  readonly #target: Target;
  readonly #options: BackendOptions;
  readonly #serial = pLimit(1);
  #client: Client | undefined;
  #closed = false;

  constructor(driver: SqlDriver, target: Target, options: BackendOptions) {
    this.#driver = driver;
    this.#target = target;
    this.#options = options;
    this.endpoint = displayEndpoint(target.endpoints[0]);
  }

  /** A second connection to the same server. */
  another(): SqlConnection {
    return new SqlConnection(this.#driver, this.#target, this.#options);
  }

  async read(
    statement: string,
    signal: AbortSignal,
    access: Exclude<Access, 'write'> = 'read',
  ): Promise<readonly Row[]> {
    const result = this.#serial(async () =>
      this.#send(await this.#ready(signal), statement, access),
    );
    return (await untilAborted(result, signal)).rows;
  }

  /** The first row, or an empty row. */
  async readRow(statement: string, signal: AbortSignal): Promise<Row> {
    return (await this.read(statement, signal))[0] ?? [];
  }

  /** For the commands of a pooler, which answers them only if nothing else is in the message. */
  async readAlone(statement: string, signal: AbortSignal): Promise<Row> {
    return (await this.read(statement, signal, 'alone'))[0] ?? [];
  }

  /**
   * Reads a row whose last column is optional, in one request if the server supports it.
   * @returns the row, and the rejection if the optional column was left out
   */
  async readRowWith(
    columns: string,
    optional: string,
    signal: AbortSignal,
  ): Promise<{ readonly row: Row; readonly rejection?: Rejected }> {
    let rejection = this.#unavailable.get(optional);
    try {
      if (rejection === undefined)
        return { row: await this.readRow(`SELECT ${columns}, ${optional}`, signal) };
    } catch (error) {
      // These SQLSTATE classes mean that something is refused, undefined or not supported.
      if (!(error instanceof Rejected) || !/^(?:42|0A)/.test(error.serverCode)) throw error;
      rejection = error;
    }
    const row = await this.readRow(`SELECT ${columns}`, signal);
    this.#unavailable.set(optional, rejection);
    return { row, rejection };
  }

  /**
   * An interruption has no effect once the statement is sent.
   * @param generation sends the statement only on this connection
   * @throws {FencepostError} `definite` is false if the statement may have taken effect
   */
  write(statement: string, signal: AbortSignal, generation?: number): Promise<Result> {
    return this.#serial(async () => {
      const client = await this.#ready(signal);
      if ((generation ?? this.generation) !== this.generation) {
        throw this.#unreachable('the connection was lost after the lock was read', true);
      }
      return this.#send(client, statement, 'write');
    });
  }

  /** Like `write`, followed by `query` in the same transaction. The rows are those of `query`. */
  writeAndRead(statement: string, query: string, signal: AbortSignal): Promise<Result> {
    return this.#serial(async () => {
      const client = await this.#ready(signal);
      await this.#send(client, 'START TRANSACTION', 'read');
      try {
        const { changedRows } = await this.#send(client, statement, 'write');
        const { rows } = await this.#send(client, query, 'write');
        await this.#send(client, 'COMMIT', 'write');
        return { changedRows, rows };
      } catch (error) {
        // Closing the connection rolls the transaction back.
        this.#discard();
        throw error;
      }
    });
  }

  close(): void {
    this.#closed = true;
    this.#discard();
  }

  #discard(): void {
    const client = this.#client;
    this.#client = undefined;
    client?.close();
  }

  async #ready(signal: AbortSignal): Promise<Client> {
    if (this.#closed) throw this.#unreachable('the connection is closed', true);
    const client = this.#client ?? (await this.#connect(tlsPolicy(this.#target)));
    if (signal.aborted) throw new Interrupted({ definite: true });
    return client;
  }

  async #connect({ tls, required }: ReturnType<typeof tlsPolicy>): Promise<Client> {
    const client = this.#driver.create(this.#target, this.#options, tls, () => {
      if (this.#client === client) this.#discard();
    });
    this.#client = client;
    try {
      this.handshakeId = await withDeadline(client.connect(), this.#options.connectTimeoutMs);
      this.generation += 1;
      return client;
    } catch (error) {
      this.#discard();
      const failure = this.#driver.connectFailure(error);
      if (failure === 'no-tls' && !required)
        return this.#connect({ tls: undefined, required: true });
      throw this.#connectError(error, failure);
    }
  }

  #connectError(error: unknown, failure: ReturnType<SqlDriver['connectFailure']>): FencepostError {
    if (failure === undefined) return this.#unreachable(messageOf(error), true);
    const { username, password } = this.#target;
    // In `scheme://WORD@host`, the word may be a password without its colon.
    const text =
      username !== undefined && password === undefined
        ? messageOf(error).replaceAll(stringToText(username), '***')
        : messageOf(error);
    const hint = {
      login:
        'check the user name in the URL, and give the password with --password-file or --ask-password',
      database: 'check the database name at the end of the URL',
      'no-tls': 'enable TLS on the server, or use sslmode=disable',
    }[failure];
    const { reason, hint: remedy } = this.#driver.loginHint?.(error) ?? { reason: text, hint };
    return new PermissionError(`${this.endpoint} refused the connection: ${reason}`, {
      code: 'target-refused',
      hint: remedy,
      definite: true,
    });
  }

  async #send(client: Client, statement: string, access: Access): Promise<Result> {
    try {
      return await withDeadline(
        client.query(statement, access),
        this.#options.requestTimeoutMs + timeoutMarginMs,
      );
    } catch (error) {
      const rejection = this.#driver.rejection(error);
      if (rejection !== undefined)
        throw new Rejected(messageOf(error), rejection.kind, rejection.code);
      this.#discard();
      throw this.#unreachable(messageOf(error), access !== 'write');
    }
  }

  #unreachable(reason: string, definite: boolean): TargetError {
    return new TargetError(`cannot reach ${this.endpoint}: ${reason}`, {
      code: 'target-unreachable',
      hint: /certificate/i.test(reason)
        ? 'check the host name, and give the CA file with sslrootcert=FILE'
        : 'check the address and that the server is running; for a slow network, raise --connect-timeout and --timeout',
      definite,
    });
  }
}

export function messageOf(error: unknown): string {
  if (error instanceof AggregateError) return messageOf(error.errors[0]);
  return stringToText(errorMessage(error));
}

async function withDeadline<T>(work: Promise<T>, timeoutMs: number): Promise<T> {
  const signal = AbortSignal.timeout(Math.ceil(timeoutMs));
  try {
    return await untilAborted(work, signal);
  } catch (error) {
    throw error instanceof Interrupted
      ? new Error(`no answer within ${formatDuration(timeoutMs)}`)
      : error;
  }
}
