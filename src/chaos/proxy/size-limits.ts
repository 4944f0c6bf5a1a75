/** Bounds what a proxy holds of one message, and what a trace keeps of it. */
import { createHash } from 'node:crypto';

/** A proxy holds a whole request, so that it can deliver it while the client is paused or dead. */
export const maxMessageBytes = 128 * 2 ** 20;
export const maxKeptBytes = 64 * 2 ** 10;

/** Replaces long payloads with copies of their beginning and end, and a digest of the whole. */
export function boundedPayloads(parts: readonly Buffer[]): readonly Buffer[] {
  const totalBytes = parts.reduce((sum, { length }) => sum + length, 0);
  if (totalBytes <= 2 * maxKeptBytes) return parts;
  const hash = createHash('sha256');
  const tail: Buffer[] = [];
  let skipBytes = totalBytes - maxKeptBytes;
  for (const part of parts) {
    hash.update(part);
    if (skipBytes < part.length) tail.push(part.subarray(Math.max(0, skipBytes)));
    skipBytes -= part.length;
  }
  return [Buffer.concat(parts, maxKeptBytes), Buffer.concat(tail), hash.digest()];
}
