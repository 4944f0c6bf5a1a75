/** Holds bytes that are not UTF-8 in a string without loss. Each byte above 0x7F becomes a lone surrogate. */

const surrogateBase = 0xdc00;
const escapedByte = /[\uDC80-\uDCFF]/u;

export function escapeBytes(bytes: Buffer): string {
  const units = Buffer.alloc(2 * bytes.length);
  for (let at = 0; at < bytes.length; at += 1) {
    const byte = bytes.readUInt8(at);
    units.writeUInt16LE(byte < 0x80 ? byte : surrogateBase + byte, 2 * at);
  }
  return units.toString('utf16le');
}

/** The bytes of a part of the result of `escapeBytes`, or else of ordinary text in UTF-8. */
export function bytesOf(text: string): Buffer {
  return Buffer.from(text, escapedByte.test(text) ? 'latin1' : 'utf8');
}
