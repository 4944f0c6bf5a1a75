/** Decodes a MySQL client's connection. One request is a query, or a prepared statement's execution. */
import { amount } from '../../../domain/amount.ts';
import { splitterBy } from '../../../proxy/framing.ts';
import type {
  ClientFrame,
  ServerFrame,
  WireCodec,
  WireReply,
  WireRequest,
} from '../../../proxy/wire.ts';
import { isReadOnly, isTransactional, normalizeStatement } from '../statement.ts';
import {
  capability,
  headerBytes,
  packetEnd,
  parseGreeting,
  protocolVersion,
  skipAttributes,
} from './app/packets.ts';
import { Responses, serverStatus, type ResponseParser } from './app/responses.ts';

const command = {
  quit: 0x01,
  query: 0x03,
  fieldList: 0x04,
  changeUser: 0x11,
  prepare: 0x16,
  execute: 0x17,
  longData: 0x18,
  close: 0x19,
  fetch: 0x1c,
  bulkExecute: 0xfa,
};
const errorMarker = 0xff;
const deadlock = 1213;
/** MariaDB sends progress reports as errors with this code. */
const progressReport = 0xffff;
/** In MariaDB, the ID of the statement that was prepared last. */
const lastPrepared = 0xffffffff;

export class MysqlCodec implements WireCodec {
  readonly serial = false;
  readonly #clientPackets = splitterBy(packetEnd);
  readonly #serverPackets = splitterBy(packetEnd);
  readonly #responses = new Responses();
  readonly #statements = new Map<number, Buffer>();
  readonly #pending: { readonly request: WireRequest; readonly parser: ResponseParser }[] = [];
  #greeting: ReturnType<typeof parseGreeting> | undefined;
  /** Those that both sides have. Undefined before the login. */
  #capabilities: number | undefined;

  fromClient(chunk: Buffer): readonly ClientFrame[] {
    return this.#clientPackets.push(chunk).map((bytes) => {
      const request = this.#clientPacket(bytes.readUInt8(3), bytes.subarray(headerBytes));
      return request === undefined ? { bytes } : { bytes, request };
    });
  }

  fromServer(bytes: Buffer): readonly ServerFrame[] {
    const completed = this.#serverPackets
      .push(bytes)
      .flatMap((packet) => this.#serverPacket(packet.subarray(headerBytes)));
    return [{ bytes, completed }];
  }

  #clientPacket(sequence: number, payload: Buffer): WireRequest | undefined {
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
    return sequence === 0 ? this.#command(payload, this.#capabilities) : undefined;
  }

  #command(payload: Buffer, capabilities: number): WireRequest | undefined {
    const code = payload.readUInt8(0);
    const responses = this.#responses;
    if (code === command.query) {
      const start = capabilities & capability.queryAttributes ? skipAttributes(payload) : 1;
      return this.#expect(responses.results(), [payload.subarray(start)]);
    }
    if (code === command.prepare) {
      const sql = payload.subarray(1);
      this.#statements.set(lastPrepared, sql);
      return this.#expect(responses.prepared((id) => this.#statements.set(id, sql)));
    }
    if ([command.execute, command.bulkExecute].includes(code)) {
      const sql = this.#statements.get(payload.readUInt32LE(1));
      return this.#expect(responses.results(), [sql ?? Buffer.from('prepared statement'), payload]);
    }
    if (code === command.close) this.#statements.delete(payload.readUInt32LE(1));
    if ([command.close, command.longData, command.quit].includes(code)) return undefined;
    if ([command.fetch, command.fieldList].includes(code)) return this.#expect(responses.rows());
    return this.#expect(code === command.changeUser ? responses.login() : responses.single());
  }

  /** @param payloads the statement and its parameters; none for a control request */
  #expect(parser: ResponseParser, payloads: readonly Buffer[] = []): WireRequest {
    const text = normalizeStatement(
      payloads[0]?.toString() ?? '',
      this.#responses.status & serverStatus.noBackslashEscapes ? 'mysqlWithoutEscapes' : 'mysql',
    );
    const effect = isReadOnly(text) ? 'read' : 'write';
    const request: WireRequest = {
      text,
      effect: text === '' ? 'control' : effect,
      transactional: isTransactional(text),
      backendId: this.#greeting?.id,
      payloads,
    };
    parser.next();
    this.#pending.push({ request, parser });
    return request;
  }

  #serverPacket(payload: Buffer): ServerFrame['completed'] {
    const failed = payload[0] === errorMarker;
    if (this.#greeting === undefined && !failed) {
      if (payload[0] !== protocolVersion) throw new Error('the server is not MySQL');
      this.#greeting = parseGreeting(payload);
      return [];
    }
    const [current] = this.#pending;
    if (current === undefined) return [];
    const { request, parser } = current;
    const reply = failed
      ? this.#error(payload.readUInt16LE(1))
      : replyOf(request, parser.next(payload));
    if (reply === undefined) return [];
    this.#pending.shift();
    const uncommitted = (this.#responses.status & serverStatus.inTransaction) !== 0;
    return [[request, { ...reply, ...(uncommitted && { uncommitted }) }]];
  }

  #error(code: number): WireReply | undefined {
    if (code === deadlock) this.#responses.status &= ~serverStatus.inTransaction;
    return code === progressReport ? undefined : { text: `error ${code}`, status: 'rejected' };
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
  return { text: amount(rows, 'row'), status: rows > 0 ? 'accepted' : 'rejected' };
}
