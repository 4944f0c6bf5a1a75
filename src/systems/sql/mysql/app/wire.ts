/** Decodes a MySQL client's connection. One request is a query, or a prepared statement's execution. */
import { rowScopesOf, updatedKeyOf, type BoundValue } from '../../app/row-scopes.ts';
import { ReadDigest } from '../../statements/read-digest.ts';
import { amount } from '../../../../base/domain/amount.ts';
import { splitterBy } from '../../../../chaos/proxy/framing.ts';
import { injectedMessage } from '../../../../chaos/proxy/injected-error.ts';
import { boundedPayloads, maxKeptBytes } from '../../../../chaos/proxy/size-limits.ts';
import { SplitCommitFilter, type SplitCommit } from '../../../../chaos/proxy/split-commit.ts';
import {
  joinFrames,
  type ClientFrame,
  type ServerFrame,
  type WireCodec,
  type WireReply,
  type WireRequest,
} from '../../../../chaos/proxy/wire.ts';
import { describeStatements } from '../../statements/request.ts';
import {
  endsTransaction,
  keepsSnapshotAfter,
  type MayWrite,
  type StatementFacts,
} from '../../statements/statement-facts.ts';
import { TransactionLog } from '../../statements/transaction-log.ts';
import { normalizeStatement, statementText } from '../../statements/statement.ts';
import {
  capability,
  command,
  errorMarker,
  headerBytes,
  isProgressReport,
  maxPayloadBytes,
  packetEnd,
  packetOf,
  parseGreeting,
  protocolVersion,
  skipAttributes,
} from './packets.ts';
import { mayUnhideWrites, parseStatements } from './parse.ts';
import { PreparedStatement } from './prepared-statement.ts';
import { Responses, serverStatus, type ResponseParser, type StatementResult } from './responses.ts';
import { ownCommitOf, splitCommit } from './split-commit.ts';

/** It rolls back the transaction. */
const deadlock = { code: 1213, sqlState: '40001' };
/** It rolls back only the statement. */
const lockWaitTimeout = { code: 1205, sqlState: 'HY000' };
/** By error code: those two, a deadlock of named locks, and NOWAIT. */
const refusals: Readonly<Record<number, WireReply['refusal']>> = {
  [deadlock.code]: 'deadlock',
  [lockWaitTimeout.code]: 'lock',
  3058: 'deadlock',
  3572: 'lock',
};
/** In MariaDB, the ID of the statement that was prepared last. */
const lastPrepared = 0xffffffff;

interface Pending {
  readonly request: WireRequest;
  readonly parser: ResponseParser;
  /** Those whose results are still expected. */
  readonly statements: StatementFacts[];
  readonly digest: ReadDigest | undefined;
  /** The packet that the client receives instead of the response. */
  injectedError?: Buffer;
}

export class MysqlCodec implements WireCodec {
  readonly serial = false;
  readonly #clientPackets = splitterBy(packetEnd);
  readonly #serverPackets = splitterBy(packetEnd);
  readonly #responses = new Responses();
  readonly #splits = new SplitCommitFilter();
  readonly #statements = new Map<number, PreparedStatement>();
  readonly #pending: Pending[] = [];
  #greeting: ReturnType<typeof parseGreeting> | undefined;
  /** Those that both sides have. Undefined before the login. */
  #capabilities: number | undefined;
  #keepsSnapshot = true;
  #meetsUncommitted = false;
  /** A parameter was sent apart from its execution, so the positions of the others are unknown. */
  #sendsLongData = false;
  readonly #log = new TransactionLog();
  readonly #mayWrite: MayWrite;
  readonly #editGreeting: ((payload: Buffer) => void) | undefined;

  constructor(mayWrite: MayWrite = () => true, editGreeting?: (payload: Buffer) => void) {
    this.#editGreeting = editGreeting;
    this.#mayWrite = mayWrite;
  }

  *fromClient(chunk: Buffer): Iterable<ClientFrame> {
    for (const packet of this.#clientPackets.push(chunk)) {
      const payload = packet.subarray(headerBytes);
      const pending = this.#clientPacket(packet);
      if (pending === undefined) yield { bytes: packet };
      else {
        const bytes = this.#executedBy(payload)?.withTypes(packet) ?? packet;
        yield {
          bytes,
          request: pending.request,
          fail: () => this.#fail(pending, bytes),
          splitCommit: () => this.#split(pending, bytes),
        };
      }
    }
  }

  fromServer(chunk: Buffer): readonly ServerFrame[] {
    const frames = this.#serverPackets
      .push(chunk)
      .flatMap((packet) => this.#splits.pass(packet))
      .map((packet) => ({
        bytes: this.#pending[0]?.injectedError ?? packet,
        completed: this.#serverPacket(packet.subarray(headerBytes)),
      }));
    return [joinFrames(frames)];
  }

  get #hasAttributes(): boolean {
    return ((this.#capabilities ?? 0) & capability.queryAttributes) !== 0;
  }

  #executedBy(payload: Buffer): PreparedStatement | undefined {
    return payload[0] === command.execute
      ? this.#statements.get(payload.readUInt32LE(1))
      : undefined;
  }

  #queryPacket(sql: string): Buffer {
    const noAttributes = this.#hasAttributes ? [0, 1] : [];
    return packetOf(0, Buffer.of(command.query, ...noAttributes, ...Buffer.from(sql)));
  }

  #split({ request }: Pending, packet: Buffer): SplitCommit | undefined {
    const { status, deprecateEof } = this.#responses;
    const autocommits = (status & serverStatus.autocommit) !== 0 && !this.#inTransaction;
    if (request.ownCommit === undefined || !autocommits) return undefined;
    return this.#splits.begin(splitCommit(packet, (sql) => this.#queryPacket(sql), deprecateEof));
  }

  /** @returns a command that the server answers with one packet */
  #fail(pending: Pending, packet: Buffer): Buffer {
    const payload = packet.subarray(headerBytes);
    // ROLLBACK cannot end an XA transaction.
    const rollsBack =
      endsTransaction(pending.statements) && pending.statements[0]?.form === 'control';
    const { code, sqlState } = rollsBack ? deadlock : lockWaitTimeout;
    pending.injectedError = packetOf(
      Math.floor(packet.length / (headerBytes + maxPayloadBytes)) + 1,
      Buffer.concat([
        Buffer.of(errorMarker, code, code >> 8),
        Buffer.from(`#${sqlState}${injectedMessage}`),
      ]),
    );
    if (rollsBack) return this.#queryPacket('ROLLBACK');
    if (payload[0] === command.query) return packetOf(0, Buffer.of(command.ping));
    this.#executedBy(payload)?.keepTypes(packet);
    // Like a failed execution, this discards the long data that was sent for it.
    return packetOf(0, Buffer.of(command.resetStatement, ...payload.subarray(1, 5)));
  }

  #clientPacket(packet: Buffer): Pending | undefined {
    const [sequence, payload] = [packet.readUInt8(3), packet.subarray(headerBytes)];
    const responses = this.#responses;
    if (this.#capabilities === undefined) {
      this.#capabilities = payload.readUInt32LE(0) & (this.#greeting?.capabilities ?? -1);
      if (sequence !== 1 || this.#capabilities & capability.undecodable)
        throw new Error('it is not the unencrypted, uncompressed MySQL protocol');
      responses.deprecateEof = (this.#capabilities & capability.deprecateEof) !== 0;
      return this.#expect(responses.login());
    }
    if (responses.uploading) {
      responses.uploading = payload.length > 0;
      return undefined;
    }
    return sequence === 0 ? this.#command(packet) : undefined;
  }

  #command(packet: Buffer): Pending | undefined {
    const payload = packet.subarray(headerBytes);
    const code = payload.readUInt8(0);
    const responses = this.#responses;
    if (code === command.query) {
      const start = this.#hasAttributes ? skipAttributes(payload) : 1;
      return this.#expect(this.#results(), [payload.subarray(start)]);
    }
    if (code === command.prepare) {
      const statement = new PreparedStatement(payload.subarray(1), this.#hasAttributes);
      this.#statements.set(lastPrepared, statement);
      return this.#expect(
        responses.prepared((id, parameters) => {
          statement.parameters = parameters;
          this.#statements.set(id, statement);
        }),
      );
    }
    if ([command.execute, command.bulkExecute].includes(code)) return this.#execute(packet);
    this.#sendsLongData ||= code === command.longData;
    if (code === command.close) this.#statements.delete(payload.readUInt32LE(1));
    if ([command.close, command.longData, command.quit].includes(code)) return undefined;
    if ([command.fetch, command.fieldList].includes(code)) return this.#expect(responses.rows());
    return this.#expect(code === command.changeUser ? responses.login() : responses.single());
  }

  #execute(packet: Buffer): Pending {
    const payload = packet.subarray(headerBytes);
    const sql = this.#statements.get(payload.readUInt32LE(1))?.sql;
    return this.#expect(
      this.#results(),
      [sql ?? Buffer.from('prepared statement'), payload.subarray(5)],
      packet.length <= maxKeptBytes ? this.#executedBy(payload)?.valuesOf(packet) : undefined,
    );
  }

  /** @param payloads the statement and its parameters; none for a control request */
  #expect(
    parser: ResponseParser,
    payloads: readonly Buffer[] = [],
    values?: () => readonly BoundValue[],
  ): Pending {
    const sql = payloads[0] === undefined ? '' : statementText(payloads[0]);
    const syntax =
      this.#responses.status & serverStatus.noBackslashEscapes ? 'mysqlWithoutEscapes' : 'mysql';
    const statements = parseStatements(sql, syntax, this.#mayWrite);
    const text = normalizeStatement(sql, syntax);
    this.#keepsSnapshot = keepsSnapshotAfter(statements, this.#keepsSnapshot);
    this.#meetsUncommitted ||= mayUnhideWrites(statements);
    const ownCommit = ownCommitOf(statements);
    const request: WireRequest = {
      ...describeStatements([text], statements),
      ...(ownCommit && { ownCommit }),
      readsLatest: !this.#keepsSnapshot,
      meetsUncommitted: this.#meetsUncommitted,
      backendId: this.#greeting?.id,
      payloads: boundedPayloads(payloads),
      statements: [sql],
      rows: () => rowScopesOf(statements, values?.() ?? []),
      updatedKey: (column) =>
        this.#sendsLongData || sql.length > maxKeptBytes
          ? undefined
          : updatedKeyOf(statements, 'mysql', values?.() ?? [], column),
    };
    parser.next();
    const digest = ReadDigest.of(request, payloads.slice(1));
    const pending = { request, parser, statements: [...statements], digest };
    this.#pending.push(pending);
    return pending;
  }

  #results(): ResponseParser {
    return this.#responses.results((result, rows) => {
      const [current] = this.#pending;
      // With RETURNING, MariaDB sends the written rows instead of their number.
      const matchedRows = current?.statements[0]?.kind === 'write' ? rows : result.matchedRows;
      if (current !== undefined) this.#executed(current, { ...result, matchedRows });
    });
  }

  get #inTransaction(): boolean {
    return (this.#responses.status & serverStatus.inTransaction) !== 0;
  }

  #executed({ request, statements, injectedError }: Pending, result: StatementResult): void {
    const statement = statements[0]?.kind === 'program' ? statements[0] : statements.shift();
    if (statement === undefined || injectedError !== undefined) return;
    const { kind } = statement;
    // The warning of a rollback says that a table without transactions keeps its changes.
    const isIncomplete = kind.startsWith('rollback') && result.warnings > 0;
    if (isIncomplete || kind === 'begin' || kind === 'snapshot') this.#log.commit();
    this.#log.executed(request, statement, result.matchedRows);
    if (!this.#inTransaction && kind !== 'rollback') this.#log.commit();
  }

  #serverPacket(payload: Buffer): ServerFrame['completed'] {
    const failed = payload[0] === errorMarker;
    if (this.#greeting === undefined && !failed) {
      if (payload[0] !== protocolVersion) throw new Error('the server is not MySQL');
      this.#greeting = parseGreeting(payload);
      this.#editGreeting?.(payload);
      return [];
    }
    const [current] = this.#pending;
    if (current === undefined) return [];
    const { request, parser, digest } = current;
    digest?.add(payload);
    const reply = failed ? this.#error(current, payload) : replyOf(request, parser.next(payload));
    if (reply === undefined) return [];
    const hasAllRows = !failed && (this.#responses.status & serverStatus.cursorExists) === 0;
    const content = hasAllRows ? digest?.content() : undefined;
    return [[request, this.#complete(request, { ...reply, content })]];
  }

  #complete(request: WireRequest, reply: WireReply): WireReply {
    this.#pending.shift();
    const uncommitted = this.#inTransaction;
    // What is still open was lost with its transaction, as in a deadlock or a reset.
    if (!uncommitted) this.#log.rollBack();
    const facts = this.#log.take(request);
    const isUpsert = facts.effect === 'wrote' && reply.text === amount(0, 'row');
    return {
      ...reply,
      ...facts,
      ...(isUpsert && { status: 'accepted' }),
      ...(uncommitted && { uncommitted }),
    };
  }

  #error({ request, statements: [statement] }: Pending, payload: Buffer): WireReply | undefined {
    if (isProgressReport(payload)) return undefined;
    const code = payload.readUInt16LE(1);
    if (code === deadlock.code) this.#responses.status &= ~serverStatus.inTransaction;
    this.#log.failed(request, statement);
    return { text: `error ${code}`, status: 'rejected', isError: true, refusal: refusals[code] };
  }
}

function replyOf(
  { text }: WireRequest,
  { value: rows }: IteratorResult<undefined, number>,
): WireReply | undefined {
  if (rows === undefined) return undefined;
  if (/^rollback[^;]*$/i.test(text)) return { text: 'rolled back', status: 'rejected' };
  const countsRows = /^(?:select|insert|update|delete|replace|with)\b(?!.*; ?commit)/i.test(text);
  if (rows === 0 && !countsRows) return { text: 'ok', status: 'accepted' };
  const counted = amount(rows, 'row');
  return rows > 0
    ? { text: counted, status: 'accepted' }
    : { text: counted, status: 'rejected', isEmpty: true };
}
