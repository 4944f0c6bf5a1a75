/**
 * Decodes a PostgreSQL client's connection. One request is a simple query, or the extended-protocol
 * messages up to a Sync or Flush. pg-protocol parses the server's side; it has no parser for the
 * client's.
 * @see https://www.postgresql.org/docs/current/protocol-flow.html
 */
import {
  CommandCompleteMessage,
  BackendKeyDataMessage,
  DatabaseError,
  ReadyForQueryMessage,
  type BackendMessage,
} from 'pg-protocol/dist/messages.js';
import { Parser } from 'pg-protocol/dist/parser.js';
import { splitterBy } from '../../../proxy/framing.ts';
import { amount } from '../../../domain/amount.ts';
import type {
  ClientFrame,
  ServerFrame,
  WireCodec,
  WireReply,
  WireRequest,
} from '../../../proxy/wire.ts';
import { isReadOnly, isTransactional, normalizeStatement } from '../statement.ts';

const clientMessageTypes = 'BCDEFHPQSXcdfp';

interface Pending {
  readonly request: WireRequest;
  /** Results still expected after a Flush. Infinity if ReadyForQuery ends the request. */
  resultsLeft: number;
  reply: WireReply;
  rows: number;
}

/** Startup messages have no type byte, so they begin with the zero byte of their length. */
function messageEnd(bytes: Buffer): number | undefined {
  if (bytes.length < 5) return undefined;
  const offset = bytes[0] === 0 ? 0 : 1;
  const length = bytes.readInt32BE(offset);
  if (
    length < 4 ||
    (offset === 1 && !clientMessageTypes.includes(bytes.toString('latin1', 0, 1)))
  ) {
    throw new Error('it is not the unencrypted PostgreSQL protocol');
  }
  return offset + length <= bytes.length ? offset + length : undefined;
}

export class PostgresCodec implements WireCodec {
  readonly serial = false;
  readonly #splitter = splitterBy(messageEnd);
  readonly #parser = new Parser();
  readonly #statements = new Map<string, string>();
  readonly #portals = new Map<string, string>();
  readonly #pending: Pending[] = [];
  readonly #batch: Buffer[] = [];
  readonly #executed: string[] = [];
  #backendId: number | undefined;
  #previousType = '';

  fromClient(chunk: Buffer): readonly ClientFrame[] {
    return this.#splitter.push(chunk).flatMap((message) => this.#clientMessage(message) ?? []);
  }

  fromServer(bytes: Buffer): readonly ServerFrame[] {
    const finished: Pending[] = [];
    this.#parser.parse(Buffer.from(bytes), (message) => {
      finished.push(...this.#serverMessage(message));
    });
    return [{ bytes, completed: finished.map(({ request, reply }) => [request, reply]) }];
  }

  #clientMessage(bytes: Buffer): ClientFrame | undefined {
    if (bytes[0] === 0) return { bytes, request: this.#expect([], Infinity) };
    const type = bytes.toString('latin1', 0, 1);
    // The server ignores a Sync during COPY. The Sync after the data takes its place.
    const endsCopy = type === 'S' && /[cf]/.test(this.#previousType);
    this.#previousType = type;
    this.#batch.push(bytes);
    if ('PBEQ'.includes(type)) this.#track(type, bytes);
    if ('PBEDC'.includes(type)) return undefined;
    const frame = { bytes: Buffer.concat(this.#batch.splice(0)) };
    const statements = this.#executed.splice(0);
    if ('QSF'.includes(type) && !endsCopy) {
      return { ...frame, request: this.#expect(statements, Infinity, [frame.bytes]) };
    }
    return statements.length === 0
      ? frame
      : { ...frame, request: this.#expect(statements, statements.length, [frame.bytes]) };
  }

  /** Follows a statement from Parse through Bind to Execute. */
  #track(type: string, message: Buffer): void {
    const [first = '', second = ''] = message.toString('utf8', 5).split('\0', 2);
    const unknown = 'prepared statement';
    if (type === 'P') this.#statements.set(first, normalizeStatement(second));
    else if (type === 'B') this.#portals.set(first, this.#statements.get(second) ?? unknown);
    else if (type === 'E') this.#executed.push(this.#portals.get(first) ?? unknown);
    else this.#executed.push(normalizeStatement(first));
  }

  #expect(
    statements: readonly string[],
    resultsLeft: number,
    payloads: readonly Buffer[] = [],
  ): WireRequest {
    const text = [...new Set(statements)].join('; ');
    const effect = statements.every(isReadOnly) ? 'read' : 'write';
    const request: WireRequest = {
      text,
      effect: text === '' ? 'control' : effect,
      transactional: statements.every(isTransactional),
      backendId: this.#backendId,
      payloads,
    };
    this.#pending.push({
      request,
      resultsLeft,
      reply: { text: 'ok', status: 'accepted' },
      rows: 0,
    });
    return request;
  }

  #serverMessage(message: BackendMessage): readonly Pending[] {
    if (message instanceof BackendKeyDataMessage) this.#backendId = message.processID;
    const [current] = this.#pending;
    if (current === undefined) return [];
    if (message instanceof ReadyForQueryMessage) {
      if (message.status !== 'I') current.reply = { ...current.reply, uncommitted: true };
      const last = this.#pending.findIndex(({ resultsLeft }) => resultsLeft === Infinity);
      return this.#pending.splice(0, last + 1);
    }
    if (message instanceof DatabaseError) {
      current.reply = { text: `error ${message.code ?? ''}`, status: 'rejected' };
      return current.resultsLeft === Infinity ? [] : this.#pending.splice(0, 1);
    }
    if (message instanceof CommandCompleteMessage) addResult(current, message.text);
    if (['commandComplete', 'portalSuspended', 'emptyQuery'].includes(message.name)) {
      current.resultsLeft -= 1;
    }
    return current.resultsLeft === 0 ? this.#pending.splice(0, 1) : [];
  }
}

/** @param tag such as `UPDATE 1` */
function addResult(pending: Pending, tag: string): void {
  if (tag === 'ROLLBACK') pending.reply = { text: 'rolled back', status: 'rejected' };
  const [count] = /\d+$/.exec(tag) ?? [];
  if (count === undefined) return;
  pending.rows += Number(count);
  pending.reply = {
    text: amount(pending.rows, 'row'),
    status: pending.rows > 0 ? 'accepted' : 'rejected',
  };
}
