/**
 * Decodes a PostgreSQL client's connection. One request is a simple query, a function call, or the
 * extended-protocol messages up to a Sync or Flush.
 * @see https://www.postgresql.org/docs/current/protocol-flow.html
 */
import { rowScopesOf, updatedKeyOf } from '../../app/row-scopes.ts';
import { ReadDigest } from '../../statements/read-digest.ts';
import { serialize } from 'pg-protocol';
import { splitterBy } from '../../../../chaos/proxy/framing.ts';
import { injectedMessage } from '../../../../chaos/proxy/injected-error.ts';
import { boundedPayloads, maxKeptBytes } from '../../../../chaos/proxy/size-limits.ts';
import { SplitCommitFilter } from '../../../../chaos/proxy/split-commit.ts';
import {
  joinBytes,
  joinFrames,
  type ClientFrame,
  type ServerFrame,
  type WireCodec,
  type WireRequest,
} from '../../../../chaos/proxy/wire.ts';
import { memoize } from '../../statements/memoize.ts';
import { commitBySync, describeStatements } from '../../statements/request.ts';
import {
  endsTransaction,
  keepsSnapshotAfter,
  statementOfKind,
  type MayWrite,
  type StatementFacts,
} from '../../statements/statement-facts.ts';
import { normalizeStatement } from '../../statements/statement.ts';
import {
  boundValues,
  clientMessageEnd,
  functionCallStatement,
  serverMessageEnd,
  stringsOf,
  typeOf,
} from './messages.ts';
import { parseStatements } from './parse.ts';
import { Replies, type PendingReply } from './replies.ts';
import { SessionResets } from './session-reset.ts';
import { ownCommitOf, splitCommit } from './split-commit.ts';

interface Query {
  /** Normalized. */
  readonly text: string;
  readonly statements: readonly StatementFacts[];
  /** As it was sent, and the Bind message with its values. Absent if they are large. */
  readonly sql?: string | undefined;
  readonly bind?: Buffer | undefined;
}

interface Message {
  readonly bytes: Buffer;
  /** What it executes. */
  readonly query: Query | undefined;
}

const unknownQuery: Query = {
  text: 'prepared statement',
  statements: [statementOfKind('program')],
};

/** The part of a message after the names of its portal and statement, which a client may choose at random. */
function valuesIn({ bytes }: Message): readonly Buffer[] {
  const names = { Q: 0, F: 0, d: 0, P: 1, B: 2 }[typeOf(bytes)];
  if (names === undefined) return [];
  let start = 5;
  for (let name = 0; name < names; name += 1) start = bytes.indexOf(0, start) + 1;
  return [bytes.subarray(start)];
}

/** The first statements of a batch show what the others would. */
const maxScopedQueries = 20;

/** A separate function, so that the result does not keep the bytes of the whole request. */
function rowReader(queries: readonly Query[]): WireRequest['rows'] {
  return () =>
    queries.flatMap(({ statements, bind }) =>
      rowScopesOf(statements, bind === undefined ? [] : boundValues(bind)),
    );
}

function keyReader({ statements, bind }: Query): WireRequest['updatedKey'] {
  return (column) =>
    updatedKeyOf(statements, 'postgres', bind ? boundValues(bind, true) : [], column);
}

/** Drivers send these in the same request as the program's statement. */
function isPreamble({ query }: Message): boolean {
  const [first, other] = query?.statements ?? [];
  return other === undefined && ['begin', 'savepoint', 'session'].includes(first?.kind ?? '');
}

export class PostgresCodec implements WireCodec {
  readonly serial = false;
  readonly #clientMessages = splitterBy(clientMessageEnd);
  readonly #serverMessages = splitterBy(serverMessageEnd);
  readonly #replies = new Replies();
  readonly #splits = new SplitCommitFilter();
  readonly #resets = new SessionResets();
  readonly #statements = new Map<string, Query>();
  readonly #portals = new Map<string, Query>();
  readonly #batch: Message[] = [];
  #previousType = '';
  /** A write was sent with a Flush. The next Sync commits it, unless a transaction is open. */
  #syncCommits = false;
  /** Messages of the extended protocol were sent since the last Sync. */
  #awaitsSync = false;
  /** A COMMIT was failed, and the server accepts the ROLLBACK only after the next Sync. */
  #owesRollback = false;
  #keepsSnapshot = false;
  readonly #mayWrite: MayWrite;
  readonly #isPure: (name: string) => boolean;

  constructor(mayWrite: MayWrite = () => true, isPure: (name: string) => boolean = () => false) {
    this.#isPure = isPure;
    this.#mayWrite = mayWrite;
  }

  *fromClient(chunk: Buffer): Iterable<ClientFrame> {
    for (const message of this.#clientMessages.push(chunk)) {
      const frame = this.#clientMessage(message);
      if (frame !== undefined) yield frame;
    }
  }

  fromServer(chunk: Buffer): readonly ServerFrame[] {
    const frames = this.#serverMessages
      .push(chunk)
      .flatMap((message) => this.#splits.pass(message))
      .map((message) => this.#replies.take(message));
    return [joinFrames(frames)];
  }

  #clientMessage(bytes: Buffer): ClientFrame | undefined {
    if (bytes[0] === 0)
      return { bytes, request: this.#replies.expect(describeStatements([]), Infinity).request };
    const type = typeOf(bytes);
    // The server ignores a Sync during COPY. The Sync after the data takes its place.
    const syncs = 'QSF'.includes(type) && !(type === 'S' && /[cf]/.test(this.#previousType));
    this.#previousType = type;
    this.#batch.push({ bytes, query: this.#track(type, bytes) });
    return 'PBEDC'.includes(type) ? undefined : this.#frame(this.#batch.splice(0), syncs);
  }

  /** Follows a statement from Parse through Bind to Execute. @returns the one that is executed */
  #track(type: string, message: Buffer): Query | undefined {
    if (type === 'F') return this.#parse(functionCallStatement(message));
    if (!'PBEQ'.includes(type)) return undefined;
    const [first = '', second = ''] = stringsOf(message, 2);
    if (type === 'E') return this.#portals.get(first) ?? unknownQuery;
    if (type === 'Q') return this.#parse(first);
    if (type === 'P') this.#statements.set(first, this.#parse(second));
    else {
      const bind = message.length <= maxKeptBytes ? message : undefined;
      this.#portals.set(first, { ...(this.#statements.get(second) ?? unknownQuery), bind });
    }
    return undefined;
  }

  #parse(sql: string): Query {
    const { text, statements } = parsedQuery(sql);
    const withCalls = statements.map((one) => ({
      ...one,
      callsWriter: one.calls.some(this.#mayWrite),
      callsOnlyPure: one.calls.every(this.#isPure),
    }));
    return { text, statements: withCalls, sql: sql.length <= maxKeptBytes ? sql : undefined };
  }

  #frame(batch: readonly Message[], syncs: boolean): ClientFrame {
    const messages = batch.map((message) => message.bytes);
    const bytes = joinBytes(messages);
    const isSplittable = this.#isSplittable(messages, syncs);
    const queries = batch.flatMap(({ query }) => query ?? []);
    if (!syncs && queries.length === 0) return { bytes };
    const statements = queries
      .flatMap((query) => query.statements)
      .map((one) => this.#resets.classify(one));
    const texts = queries.map(({ text }) => text);
    this.#keepsSnapshot = keepsSnapshotAfter(statements, this.#keepsSnapshot);
    const only = queries.length === 1 ? queries[0] : undefined;
    const synced = { messages, texts, statements };
    const ownCommit = isSplittable ? ownCommitOf(synced) : undefined;
    const request: WireRequest = Object.assign(this.#describe(texts, statements, syncs), {
      ...(ownCommit && { ownCommit }),
      backendId: this.#replies.backendId,
      payloads: boundedPayloads(batch.flatMap(valuesIn)),
      readsLatest: !this.#keepsSnapshot,
      rows: rowReader(queries.slice(0, maxScopedQueries)),
      updatedKey: only && keyReader(only),
      statements: queries.slice(0, maxScopedQueries).flatMap(({ sql }) => sql ?? []),
    });
    const pending = this.#replies.expect(request, syncs ? Infinity : queries.length, statements);
    const binds = batch.filter((message) => typeOf(message.bytes) === 'B');
    pending.digest = only && ReadDigest.of(request, binds.flatMap(valuesIn));
    return {
      bytes: this.#withRollback(bytes, pending),
      request,
      fail: () => this.#fail(batch, pending),
      splitCommit: () =>
        ownCommit && this.#replies.isIdle ? this.#splits.begin(splitCommit(synced)) : undefined,
    };
  }

  /** Call it for every frame. A simple query is not split if it also ends an extended one. */
  #isSplittable(messages: readonly Buffer[], syncs: boolean): boolean {
    const isAlone = messages.length === 1 && !this.#awaitsSync;
    const type = this.#previousType;
    this.#awaitsSync = type === 'H' || (this.#awaitsSync && !syncs);
    return syncs && !this.#owesRollback && (type === 'S' || (type === 'Q' && isAlone));
  }

  #describe(
    texts: readonly string[],
    statements: readonly StatementFacts[],
    syncs: boolean,
  ): WireRequest {
    const request = describeStatements(texts, statements);
    const commits = syncs && this.#syncCommits;
    const ended = syncs || endsTransaction(statements.slice(-1));
    this.#syncCommits = !ended && (this.#syncCommits || request.transactional === false);
    if (!commits) return request;
    return request.text === ''
      ? { ...commitBySync }
      : { ...request, effect: 'write', setup: false };
  }

  /**
   * Executes a portal that does not exist in place of the statement. As after any error, the server
   * keeps the statements that it has parsed, aborts the transaction, and skips to the next Sync.
   */
  #fail(batch: readonly Message[], pending: PendingReply): Buffer {
    const executions = batch.filter(({ query }) => query !== undefined);
    const failed = executions.find((one) => !isPreamble(one)) ?? executions.at(-1);
    pending.failed = true;
    this.#owesRollback ||=
      pending.rollback !== undefined || endsTransaction(failed?.query?.statements);
    const bytes = Buffer.concat([
      ...batch.slice(0, failed === undefined ? -1 : batch.indexOf(failed)).map((one) => one.bytes),
      serialize.execute({ portal: injectedMessage }),
      pending.resultsLeft === Infinity ? serialize.sync() : serialize.flush(),
    ]);
    return this.#withRollback(bytes, pending);
  }

  #withRollback(bytes: Buffer, pending: PendingReply): Buffer {
    if (!this.#owesRollback || pending.resultsLeft !== Infinity) return bytes;
    this.#owesRollback = false;
    pending.rollback = 'sent';
    return Buffer.concat([bytes, serialize.query('ROLLBACK')]);
  }
}

const parsedQuery = memoize((sql): Query => ({
  text: normalizeStatement(sql),
  statements: parseStatements(sql, () => false),
}));
