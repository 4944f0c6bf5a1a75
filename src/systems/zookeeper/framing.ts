/** Splits a ZooKeeper connection into packets, each with a four-byte length prefix. */
import { type Framing, splitterBy } from '../../proxy/framing.ts';

function prefixedEnd(bytes: Buffer): number | undefined {
  if (bytes.length < 4) return undefined;
  const end = 4 + bytes.readInt32BE(0);
  return end >= 4 && end <= bytes.length ? end : undefined;
}

const watchEventXid = -1;

export const zooKeeperFraming: Framing = {
  splitter: () => splitterBy(prefixedEnd),
  /** The connect request and response both start with protocol version 0, so they also pair. */
  pairKey(frame) {
    const xid = frame.length >= 8 ? frame.readInt32BE(4) : 0;
    return xid === watchEventXid ? undefined : String(xid);
  },
  inOrder: true,
};
