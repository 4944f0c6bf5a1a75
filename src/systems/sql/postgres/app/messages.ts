/**
 * The messages of the PostgreSQL protocol. pg-protocol has no parser for the client's side, and its
 * parser for the server's side does not return the bytes of a message.
 * @see https://www.postgresql.org/docs/current/protocol-message-formats.html
 */
import { statementText } from '../../statements/statement.ts';

export const headerBytes = 5;
const clientMessageTypes = 'BCDEFHPQSXcdfp';

export function typeOf(message: Buffer): string {
  return message.toString('latin1', 0, 1);
}

/** Startup messages have no type byte, so they begin with the zero byte of their length. */
export function clientMessageEnd(bytes: Buffer): number | undefined {
  if (bytes.length < headerBytes) return undefined;
  const isStartup = bytes[0] === 0;
  if (!isStartup && !clientMessageTypes.includes(typeOf(bytes))) throw notPostgres();
  return endAfter(bytes, isStartup ? 0 : 1);
}

export function serverMessageEnd(bytes: Buffer): number | undefined {
  return bytes.length < headerBytes ? undefined : endAfter(bytes, 1);
}

function endAfter(bytes: Buffer, lengthOffset: number): number | undefined {
  const length = bytes.readInt32BE(lengthOffset);
  if (length < 4) throw notPostgres();
  return lengthOffset + length <= bytes.length ? lengthOffset + length : undefined;
}

function notPostgres(): Error {
  return new Error('it is not the unencrypted PostgreSQL protocol');
}

/** The first `count` strings of a message. Each is cut off as a statement is. */
export function stringsOf(message: Buffer, count = Infinity): readonly string[] {
  const strings: string[] = [];
  for (let start = headerBytes; start < message.length && strings.length < count;) {
    const zero = message.indexOf(0, start);
    const end = zero === -1 ? message.length : zero;
    strings.push(statementText(message.subarray(start, end)));
    start = end + 1;
  }
  return strings;
}

/**
 * The parameters of a Bind message. Their types are not known here, so a binary one is read by its size.
 * @param onlyCertain leaves out a binary one that may be either text or a number
 */
export function boundValues(message: Buffer, onlyCertain = false): readonly (string | undefined)[] {
  const formatsAt = message.indexOf(0, message.indexOf(0, headerBytes) + 1) + 1;
  const formats = message.readUInt16BE(formatsAt);
  let offset = formatsAt + 2 * formats + 4;
  return Array.from({ length: message.readUInt16BE(offset - 2) }, (_, index) => {
    const length = message.readInt32BE(offset);
    const value = message.subarray(offset + 4, (offset += 4 + Math.max(0, length)));
    const format =
      formats && message.readUInt16BE(formatsAt + 2 + 2 * Math.min(index, formats - 1));
    if (length < 0) return undefined;
    if (format === 0) return value.toString();
    if (/^[ -~]+$/.test(value.toString('latin1')))
      return onlyCertain ? undefined : value.toString();
    return binaryText(value);
  });
}

function binaryText(value: Buffer): string | undefined {
  if (value.length === 16)
    return value.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  if (value.length === 2 || value.length === 4) return String(value.readIntBE(0, value.length));
  // A float or a time has a higher first byte than any likely key.
  return value.length === 8 && value.readUInt16BE() === 0
    ? String(value.readBigInt64BE())
    : undefined;
}

export function errorResponse(sqlState: string, text: string): Buffer {
  const message = Buffer.from(`E\0\0\0\0SERROR\0VERROR\0C${sqlState}\0M${text}\0\0`);
  message.writeInt32BE(message.length - 1, 1);
  return message;
}

/** The OIDs of built-in functions never change. */
const largeObjectFunctions: Readonly<Record<number, string>> = {
  715: 'lo_create',
  952: 'lo_open',
  953: 'lo_close',
  954: 'loread',
  955: 'lowrite',
  956: 'lo_lseek',
  957: 'lo_creat',
  958: 'lo_tell',
  964: 'lo_unlink',
  1004: 'lo_truncate',
  3170: 'lo_lseek64',
  3171: 'lo_tell64',
  3172: 'lo_truncate64',
};

/** Writes a FunctionCall message as a statement. */
export function functionCallStatement(message: Buffer): string {
  const name = largeObjectFunctions[message.readUInt32BE(headerBytes)];
  return name === undefined ? 'function call' : `SELECT ${name}($1)`;
}
