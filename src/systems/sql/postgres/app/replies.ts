/** Pairs the messages of a PostgreSQL server with the requests that they answer. */
import { amount } from '../../../../base/domain/amount.ts';
import { injectedMessage } from '../../../../chaos/proxy/injected-error.ts';
import type { ServerFrame, WireReply, WireRequest } from '../../../../chaos/proxy/wire.ts';
import type { ReadDigest } from '../../statements/read-digest.ts';
import type { StatementFacts } from '../../statements/statement-facts.ts';
import { TransactionLog } from '../../statements/transaction-log.ts';
import { errorResponse, headerBytes, stringsOf, typeOf } from './messages.ts';

export interface PendingReply {
  readonly request: WireRequest;
  /** Those whose results are still expected. */
  readonly statements: StatementFacts[];
  /** Results still expected after a Flush. Infinity if ReadyForQuery ends the request. */
  resultsLeft: number;
  reply: WireReply;
  rows: number;
  digest?: ReadDigest | undefined;
  /** The client receives the injected error instead of the server's. */
  failed?: boolean;
  /** The proxy sent a ROLLBACK after the request. The client must not see its response. */
  rollback?: 'sent' | 'running';
}

const serializationFailure = '40001';
const injectedError = errorResponse(serializationFailure, injectedMessage);
/** By SQLSTATE. */
const refusals: Readonly<Record<string, WireReply['refusal']>> = {
  '40P01': 'deadlock',
  '55P03': 'lock',
};
const nothing = Buffer.alloc(0);

export class Replies {
  backendId: number | undefined;
  readonly #pending: PendingReply[] = [];
  readonly #log = new TransactionLog();
  /** After an error, the server skips every message up to the next Sync. */
  #skipping = false;
  /** The tag of the latest CommandComplete. */
  #tag = '';
  /** An earlier request has written in the current transaction. */
  #hasWritten = false;
  /** The status in the latest ReadyForQuery. */
  #isIdle = true;

  /** Whether the next statement would begin a transaction, once all earlier ones are answered. */
  get isIdle(): boolean {
    return this.#isIdle && !this.#skipping;
  }

  expect(
    request: WireRequest,
    resultsLeft: number,
    statements: readonly StatementFacts[] = [],
  ): PendingReply {
    const pending: PendingReply = {
      request,
      statements: [...statements],
      resultsLeft,
      reply: { text: 'ok', status: 'accepted' },
      rows: 0,
    };
    this.#pending.push(pending);
    return pending;
  }

  take(message: Buffer): ServerFrame {
    const type = typeOf(message);
    this.#note(type, message);
    const last = this.#pending.find(({ resultsLeft }) => resultsLeft === Infinity);
    if (last?.rollback === 'sent' && type === 'Z') {
      last.rollback = 'running';
      return { bytes: nothing, completed: [] };
    }
    if (last?.rollback === 'running' && 'CN'.includes(type))
      return { bytes: nothing, completed: [] };
    return {
      bytes: type === 'E' && this.#pending[0]?.failed === true ? injectedError : message,
      completed: type === 'Z' ? this.#ready(message, last) : this.#result(type, message),
    };
  }

  #note(type: string, message: Buffer): void {
    if (type === 'K') this.backendId = message.readInt32BE(headerBytes);
    if (type === 'D') this.#pending[0]?.digest?.add(message.subarray(headerBytes));
  }

  #result(type: string, message: Buffer): ServerFrame['completed'] {
    const [current] = this.#pending;
    // ErrorResponse, CommandComplete, PortalSuspended and EmptyQueryResponse end a statement.
    if (current === undefined || !'ECsI'.includes(type)) return [];
    this.#tag = type === 'C' ? (stringsOf(message, 1)[0] ?? '') : '';
    const statement = type === 'I' ? undefined : current.statements.shift();
    if (type === 'E') this.#fail(current, statement, message);
    else this.#succeed(current, statement);
    current.resultsLeft -= 1;
    if (current.resultsLeft === Infinity || (current.resultsLeft > 0 && type !== 'E')) return [];
    // Even without BEGIN, a statement is not committed before the next Sync.
    return this.#complete(1, type === 'E' || !endsTransaction(statement));
  }

  #fail(pending: PendingReply, statement: StatementFacts | undefined, message: Buffer): void {
    const code =
      stringsOf(message)
        .find((field) => /^C\w{5}$/.test(field))
        ?.slice(1) ?? '';
    pending.reply = {
      text: `error ${code}`,
      status: 'rejected',
      isError: true,
      refusal: refusals[code],
      ...(code === serializationFailure && { failsToSerialize: true }),
    };
    this.#skipping = true;
    if (pending.failed !== true) this.#log.failed(pending.request, statement);
  }

  #succeed(pending: PendingReply, statement: StatementFacts | undefined): void {
    addResult(pending, this.#tag);
    if (statement === undefined) return;
    // The server answers so to the COMMIT of a transaction that had an error.
    if (statement.kind === 'commit' && this.#tag === 'ROLLBACK') this.#log.rollBack();
    else {
      const [, matched = 0] =
        /^(?:INSERT \d+|UPDATE|DELETE|MERGE|COPY) (\d+)$/.exec(this.#tag) ?? [];
      this.#log.executed(pending.request, statement, Number(matched));
    }
  }

  #ready(message: Buffer, last: PendingReply | undefined): ServerFrame['completed'] {
    const count = last === undefined ? 0 : this.#pending.indexOf(last) + 1;
    for (const pending of this.#skipping ? this.#pending.slice(0, count) : []) {
      if (pending.reply.status === 'accepted')
        pending.reply = { text: 'skipped', status: 'rejected' };
    }
    const isIdle = message.toString('latin1', headerBytes) === 'I';
    this.#isIdle = isIdle;
    if (isIdle && this.#skipping) this.#log.rollBack();
    else if (isIdle && this.#tag !== 'ROLLBACK') this.#log.commit();
    const completed = this.#complete(count, !isIdle);
    this.#skipping = false;
    this.#tag = '';
    return completed;
  }

  #complete(count: number, uncommitted: boolean): ServerFrame['completed'] {
    // A request that commits earlier writes has an effect, even if its own statement matched no row.
    const commits = this.#hasWritten && !uncommitted && !this.#skipping && this.#tag !== 'ROLLBACK';
    const finished = this.#pending.splice(0, count);
    this.#hasWritten ||= finished.some(
      ({ request, reply }) => request.transactional === false && reply.status === 'accepted',
    );
    this.#hasWritten &&= uncommitted;
    return finished.map(({ request, reply }) => [
      request,
      {
        ...reply,
        ...this.#log.take(request),
        ...(commits && { status: 'accepted' }),
        ...(uncommitted && { uncommitted }),
      },
    ]);
  }
}

/** @param tag such as `UPDATE 1` */
function addResult(pending: PendingReply, tag: string): void {
  if (tag === 'ROLLBACK') pending.reply = { text: 'rolled back', status: 'rejected' };
  const [count] = /\d+$/.exec(tag) ?? [];
  if (count === undefined) return;
  pending.rows += Number(count);
  pending.reply = {
    text: amount(pending.rows, 'row'),
    status: pending.rows > 0 ? 'accepted' : 'rejected',
    ...(pending.rows === 0 && { isEmpty: true }),
    content: pending.digest?.content(),
  };
}

function endsTransaction(statement: StatementFacts | undefined): boolean {
  return statement?.kind === 'commit' || statement?.kind === 'rollback';
}
