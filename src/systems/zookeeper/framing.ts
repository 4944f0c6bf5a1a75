/** Splits a ZooKeeper connection into packets, each with a four-byte length prefix. */
import { type Framing, splitterBy } from '../../chaos/proxy/framing.ts';

function prefixedEnd(bytes: Buffer): number | undefined {
  if (bytes.length < 4) return undefined;
  const end = 4 + bytes.readInt32BE(0);
  return end >= 4 && end <= bytes.length ? end : undefined;
}

/**
 * A connection may carry a four-letter word and its reply instead, as when aiozk asks for the version.
 * A session begins with a short packet, whose first byte is zero.
 * @param first the first bytes of either direction
 */
export function isPlainText(first: Buffer): boolean {
  return /[\n -~]/.test(first.toString('latin1', 0, 1));
}

const watchEventXid = -1;

export const zooKeeperFraming: Framing = {
  splitter() {
    let isText: boolean | undefined;
    return splitterBy((bytes) => {
      isText ??= isPlainText(bytes);
      return isText ? bytes.length : prefixedEnd(bytes);
    });
  },
  /** The connect request and response both start with protocol version 0, so they also pair. */
  pairKey(frame) {
    const xid = frame.length >= 8 ? frame.readInt32BE(4) : 0;
    return xid === watchEventXid ? undefined : String(xid);
  },
  inOrder: true,
};
