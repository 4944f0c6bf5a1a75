/**
 * Replaces the `:authority` that an HTTP/2 client sends. The Go client of etcd 3.5.0 sends
 * `#initially=[HOST:PORT]`. etcd accepts that, but Node.js resets the stream before a proxy can see it.
 * @see https://www.rfc-editor.org/rfc/rfc7541#section-6
 */

const prefaceBytes = 24;
const frameHeaderBytes = 9;
const headersType = 1;
const flags = { padded: 0x08, priority: 0x20 };
const authorityIndex = 1;
/** A longer value than the original would evict entries from the header table that the client still uses. */
const replacement = Buffer.from('\x04etcd', 'latin1');

/** @param source all the bytes of a client, from its preface */
export async function* withValidAuthority(source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  let pending = Buffer.alloc(0);
  let isPreface = true;
  for await (const chunk of source) {
    pending = Buffer.concat([pending, chunk]);
    const frames: Buffer[] = [];
    while (pending.length >= frameHeaderBytes) {
      const length = isPreface ? prefaceBytes : frameHeaderBytes + pending.readUIntBE(0, 3);
      if (pending.length < length) break;
      const frame = pending.subarray(0, length);
      frames.push(!isPreface && frame[3] === headersType ? rewritten(frame) : frame);
      pending = pending.subarray(length);
      isPreface = false;
    }
    yield Buffer.concat(frames);
  }
}

function rewritten(frame: Buffer): Buffer {
  const has = (flag: number): boolean => (frame.readUInt8(4) & flag) !== 0;
  if (has(flags.padded) || has(flags.priority)) return frame;
  for (let at = frameHeaderBytes; at < frame.length;) {
    const { nameIndex, valueAt, end } = readField(frame, at);
    if (nameIndex === authorityIndex && end <= frame.length && end - valueAt > replacement.length) {
      const result = Buffer.concat([frame.subarray(0, valueAt), replacement, frame.subarray(end)]);
      result.writeUIntBE(result.length - frameHeaderBytes, 0, 3);
      return result;
    }
    at = end;
  }
  return frame;
}

function readField(frame: Buffer, at: number): { nameIndex: number; valueAt: number; end: number } {
  const first = frame.readUInt8(at);
  // The first bit that is set selects the representation, and the bits after it begin an integer.
  const prefixBits = [7, 6, 5].find((bit) => first >= 2 ** bit) ?? 4;
  const { value: nameIndex, end } = readInteger(frame, at, prefixBits);
  const isLiteral = prefixBits === 6 || prefixBits === 4;
  if (!isLiteral) return { nameIndex, valueAt: end, end };
  const valueAt = nameIndex === 0 ? endOfString(frame, end) : end;
  return { nameIndex, valueAt, end: endOfString(frame, valueAt) };
}

function endOfString(frame: Buffer, at: number): number {
  const { value: length, end } = readInteger(frame, at, 7);
  return end + length;
}

function readInteger(
  frame: Buffer,
  at: number,
  prefixBits: number,
): { value: number; end: number } {
  const max = 2 ** prefixBits - 1;
  let value = (frame[at] ?? 0) & max;
  let end = at + 1;
  for (let continues = value === max; continues; end += 1) {
    const byte = frame[end] ?? 0;
    value += (byte & 0x7f) * 128 ** (end - at - 1);
    continues = byte >= 0x80;
  }
  return { value, end };
}
