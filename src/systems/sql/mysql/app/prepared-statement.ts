/**
 * A prepared statement. A client may send the parameter types only with the first execution. If that
 * one does not reach the server, the next must carry them.
 * @see https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_com_stmt_execute.html
 */
import { headerBytes, maxPayloadBytes, packetOf, readLength } from './packets.ts';

/** After the command, statement ID, flags and iteration count. */
const parametersOffset = headerBytes + 10;

export class PreparedStatement {
  readonly sql: Buffer;
  /** Their number, once the server has reported it. */
  parameters = 0;
  readonly #hasAttributes: boolean;
  /** The flag that announces the types, and the types. */
  #unsentTypes: Buffer | undefined;

  constructor(sql: Buffer, hasAttributes: boolean) {
    this.sql = sql;
    this.#hasAttributes = hasAttributes;
  }

  /** @param packet an execution that is not forwarded */
  keepTypes(packet: Buffer): void {
    if (this.parameters === 0) return;
    const { count, flagOffset } = this.#layout(packet);
    if (packet[flagOffset] !== 1) return;
    let end = flagOffset + 1;
    for (let left = count; left > 0 && end + 2 <= packet.length; left -= 1) {
      end += 2;
      if (this.#hasAttributes && end < packet.length) {
        const name = readLength(packet, end);
        end = name.end + name.value;
      }
    }
    this.#unsentTypes = packet.subarray(flagOffset, end);
  }

  /** Adds the kept types to an execution that has none. */
  withTypes(packet: Buffer): Buffer {
    const types = this.#unsentTypes;
    this.#unsentTypes = undefined;
    if (types === undefined || packet.length + types.length >= maxPayloadBytes) return packet;
    const { flagOffset } = this.#layout(packet);
    if (packet[flagOffset] !== 0) return packet;
    const before = packet.subarray(headerBytes, flagOffset);
    return packetOf(0, Buffer.concat([before, types, packet.subarray(flagOffset + 1)]));
  }

  /** The flag follows a bitmap of null values. */
  #layout(packet: Buffer): { count: number; flagOffset: number } {
    const { value: count, end } = this.#hasAttributes
      ? readLength(packet, parametersOffset)
      : { value: this.parameters, end: parametersOffset };
    return { count, flagOffset: end + Math.ceil(count / 8) };
  }
}
