/**
 * Reads the watched nodes of a snapshot, which has the sessions, the ACLs, and then every node.
 * @see apache/zookeeper FileSnap, SerializeUtils.serializeSnapshot, DataTree.serializeNodes
 */
import { parseText, type Text } from '../../../base/domain/text.ts';
import { CutOff, FileCursor, Malformed } from '../../../base/platform/files/file-cursor.ts';
import { batchBytes } from '../../../locks/server-log/server-log.ts';
import { nodeName } from '../backend/records.ts';
import type { ZooKeeperChild } from '../conventions/types.ts';
import { fileHeaderBytes } from './files.ts';
import { dataText, type WatchedPaths } from './watched-paths.ts';

const sessionBytes = 12;
/** The ID of the node's ACL, and its metadata. */
const stat = { czxid: 8, version: 40, ephemeralOwner: 52, end: 68 } as const;
const maxValueBytes = 32 * 1024 * 1024;

/** Pauses after each batch. Returns undefined if the snapshot is incomplete or damaged. */
export function* readSnapshot(
  path: string,
  watched: WatchedPaths,
): Generator<void, ReadonlyMap<Text, ZooKeeperChild> | undefined> {
  const file = new FileCursor(path);
  try {
    if (!file.startsWith('ZKSN')) return undefined;
    file.skip(fileHeaderBytes);
    file.skip(readLength(file) * sessionBytes);
    skipAcls(file);
    const nodes = new Map<Text, ZooKeeperChild>();
    while (readBatch(file, watched, nodes)) yield;
    return nodes;
  } catch (error) {
    if (error instanceof CutOff || error instanceof Malformed) return undefined;
    throw error;
  } finally {
    file.close();
  }
}

/** A length of -1 stands for null. */
function readLength(file: FileCursor): number {
  const at = file.take(4);
  const length = file.bytes.readInt32BE(at);
  if (length < -1 || length > maxValueBytes) throw new Malformed('a length is invalid');
  return Math.max(0, length);
}

function skipAcls(file: FileCursor): void {
  for (let lists = readLength(file); lists > 0; lists -= 1) {
    file.skip(8);
    for (let entries = readLength(file); entries > 0; entries -= 1) {
      file.skip(4);
      file.skip(readLength(file));
      file.skip(readLength(file));
    }
  }
}

/** Returns false after the path `/`, which marks the end. The root's own path is empty. */
function readBatch(
  file: FileCursor,
  watched: WatchedPaths,
  nodes: Map<Text, ZooKeeperChild>,
): boolean {
  for (const pauseAt = file.offset + batchBytes; file.offset < pauseAt;) {
    const length = readLength(file);
    if (length === 1 && file.startsWith('/')) return false;
    const at = file.take(length);
    const path = watched.pathAt(file.bytes, at, length);
    const dataBytes = readLength(file);
    if (path === undefined) file.skip(dataBytes + stat.end);
    else nodes.set(path, readNode(file, path, dataBytes));
  }
  return true;
}

function readNode(file: FileCursor, path: Text, dataBytes: number): ZooKeeperChild {
  const data = dataText(file.view(dataBytes));
  const metadata = file.view(stat.end);
  const owner = metadata.readBigUInt64BE(stat.ephemeralOwner);
  // Containers and nodes with a TTL are marked in this field.
  const isSession = owner !== 1n << 63n && owner >> 56n !== 0xffn;
  return {
    name: parseText(nodeName(path)),
    data,
    dataBytes,
    czxid: metadata.readBigUInt64BE(stat.czxid),
    version: metadata.readInt32BE(stat.version),
    ephemeralOwner: isSession ? owner : 0n,
  };
}
