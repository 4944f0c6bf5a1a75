/** Finds the end of each kind of MySQL response. The caller handles errors, which end them all. */
import { maxPayloadBytes, readLength } from './packets.ts';

/** Receives one payload at each `yield`. Returns the number of rows that were read or changed. */
export type ResponseParser = Generator<undefined, number, Buffer>;

/** The result of one statement. */
export interface StatementResult {
  /** Those that it inserted, deleted, or found to update. */
  readonly matchedRows: number;
  readonly warnings: number;
}

export const serverStatus = {
  inTransaction: 0x1,
  autocommit: 0x2,
  moreResults: 0x8,
  cursorExists: 0x40,
  noBackslashEscapes: 0x200,
};
const marker = { ok: 0x00, localFile: 0xfb, eof: 0xfe };
const eofStatusOffset = 3;

export class Responses {
  deprecateEof = false;
  /** The latest status flags of the connection. */
  status = 0;
  /** The client is sending a file for LOAD DATA LOCAL. */
  uploading = false;
  #ok: StatementResult = { matchedRows: 0, warnings: 0 };
  readonly #editStatus: ((status: number) => number) | undefined;

  /** @param editStatus replaces the status flags in each packet that has them */
  constructor(editStatus?: (status: number) => number) {
    this.#editStatus = editStatus;
  }

  *login(): ResponseParser {
    for (;;) {
      const payload = yield;
      if (payload[0] === marker.ok) return this.#readOk(payload);
    }
  }

  *single(): ResponseParser {
    const payload = yield;
    return payload[0] === marker.ok ? this.#readOk(payload) : 0;
  }

  *prepared(onId: (id: number, parameters: number) => void): ResponseParser {
    const payload = yield;
    onId(payload.readUInt32LE(1), payload.readUInt16LE(7));
    for (const definitions of [payload.readUInt16LE(5), payload.readUInt16LE(7)]) {
      for (let left = definitions; left > 0; left -= 1) yield;
      if (definitions > 0 && !this.deprecateEof) yield;
    }
    return 0;
  }

  *results(onResult: (result: StatementResult, rows: number) => void): ResponseParser {
    let rows = 0;
    do {
      this.#ok = { matchedRows: 0, warnings: 0 };
      const own = yield* this.#result();
      rows += own;
      onResult(this.#ok, own);
    } while (this.status & serverStatus.moreResults);
    return rows;
  }

  *rows(): ResponseParser {
    for (let rows = 0; ; rows += 1) {
      const payload = yield;
      if (payload[0] !== marker.eof || payload.length >= maxPayloadBytes) continue;
      if (this.deprecateEof) this.#readOk(payload);
      else this.#readStatus(payload, eofStatusOffset);
      return rows;
    }
  }

  *#result(): ResponseParser {
    const first = yield;
    if (first[0] === marker.ok) return this.#readOk(first);
    if (first[0] === marker.localFile) {
      this.uploading = true;
      return this.#readOk(yield);
    }
    for (let columns = readLength(first, 0).value; columns > 0; columns -= 1) yield;
    if (!this.deprecateEof) {
      this.#readStatus(yield, eofStatusOffset);
      if (this.status & serverStatus.cursorExists) return 0;
    }
    return yield* this.rows();
  }

  #readStatus(payload: Buffer, offset: number): void {
    this.status = payload.readUInt16LE(offset);
    if (this.#editStatus) payload.writeUInt16LE(this.#editStatus(this.status), offset);
  }

  #readOk(payload: Buffer): number {
    const affectedRows = readLength(payload, 1);
    const statusOffset = readLength(payload, affectedRows.end).end;
    this.#readStatus(payload, statusOffset);
    // Without the found-rows flag, only the summary of an UPDATE counts a row that kept its values.
    const [, matched = 0] =
      /: (\d+) +\D+: \d+ +\D+: \d/.exec(payload.toString('latin1', statusOffset + 4)) ?? [];
    const matchedRows = affectedRows.value || Number(matched);
    const warnings = payload.length < statusOffset + 4 ? 0 : payload.readUInt16LE(statusOffset + 2);
    this.#ok = { matchedRows, warnings };
    return matchedRows;
  }
}
