/** Keys of a bounded length. */
import { createHash } from 'node:crypto';

const maxKeyBytes = 80;

/** Names and owners can have any length. */
export function shortKey(text: string): string {
  return Buffer.byteLength(text) <= maxKeyBytes ? text : digest(text);
}

export function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 24);
}
