/**
 * A prepared statement. A client may send the parameter types only with the first execution. If that
 * one does not reach the server, the next must carry them.
 * @see https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_com_stmt_execute.html
 */
import {
  headerBytes,
  maxPayloadBytes,
  packetOf,
  readLength,
  readTypes,
  readValues,
} from './packets.ts';

/** After the command, statement ID, flags and iteration count. */
const parametersOffset = headerBytes + 10;

const types = { integers: [1, 2, 3], double: 5, longLong: 8, strings: [15, 252, 253, 254] };

export class PreparedStatement {
  readonly sql: Buffer;
  /** Their number, once the server has reported it. */
  parameters = 0;
  readonly #hasAttributes: boolean;
  /** The flag that announces the types, and the types. */
  #unsentTypes: Buffer | undefined;
  /** The latest execution that had the types. */
  #typed: Buffer | undefined;

  constructor(sql: Buffer, hasAttributes: boolean) {
    this.sql = sql;
    this.#hasAttributes = hasAttributes;
  }

  /** @param packet an execution that is not forwarded */
  keepTypes(packet: Buffer): void {
    if (this.parameters === 0) return;
    const { count, flagOffset } = this.#layout(packet);
    if (packet[flagOffset] !== 1) return;
    const { end } = readTypes(packet, flagOffset + 1, count, this.#hasAttributes);
    this.#unsentTypes = packet.subarray(flagOffset, end);
  }

  /** Adds the kept types to an execution that has none. */
  withTypes(packet: Buffer): Buffer {
    const unsent = this.#unsentTypes;
    this.#unsentTypes = undefined;
    if (unsent === undefined || packet.length + unsent.length >= maxPayloadBytes) return packet;
    const { flagOffset } = this.#layout(packet);
    if (packet[flagOffset] !== 0) return packet;
    const before = packet.subarray(headerBytes, flagOffset);
    return packetOf(0, Buffer.concat([before, unsent, packet.subarray(flagOffset + 1)]));
  }

  /** Call it for every execution. @returns a function that decodes its integers and strings */
  valuesOf(packet: Buffer): () => readonly (string | undefined)[] {
    if (this.parameters === 0 || packet[this.#layout(packet).flagOffset] === 1)
      this.#typed = packet;
    const typed = this.#typed;
    return () => {
      if (typed === undefined || this.parameters === 0) return [];
      const { count, flagOffset } = this.#layout(packet);
      const { codes, end } = readTypes(typed, flagOffset + 1, count, this.#hasAttributes);
      const start = typed === packet ? end : flagOffset + 1;
      const { values } = readValues(packet, flagOffset - Math.ceil(count / 8), codes, start);
      return values.map((value, index) => value && textOf(value, codes[index] ?? 0));
    };
  }

  /** The flag follows a bitmap of null values. */
  #layout(packet: Buffer): { count: number; flagOffset: number } {
    const { value: count, end } = this.#hasAttributes
      ? readLength(packet, parametersOffset)
      : { value: this.parameters, end: parametersOffset };
    return { count, flagOffset: end + Math.ceil(count / 8) };
  }
}

function textOf(value: Buffer, type: number): string | undefined {
  if (type === types.longLong) return String(value.readBigInt64LE());
  if (types.integers.includes(type)) return String(value.readIntLE(0, value.length));
  // mysql2 sends every number as a double.
  if (type === types.double) return String(value.readDoubleLE());
  return types.strings.includes(type) ? value.toString() : undefined;
}
