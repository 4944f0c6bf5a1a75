/** Writes the records of Redis's append-only files and of ZooKeeper's transaction logs. */
import { JuteWriter } from '../../src/systems/zookeeper/client/jute.ts';

export function resp(...words: readonly (string | number)[]): string {
  const parts = words.map((word) => `$${Buffer.byteLength(String(word))}\r\n${word}\r\n`);
  return `*${words.length}\r\n${parts.join('')}`;
}

export interface TxnBody {
  readonly type: number;
  readonly bytes: Buffer;
}

function body(type: number, writer: JuteWriter): TxnBody {
  return { type, bytes: writer.frame().subarray(4) };
}

function withOpenAcl(path: string, data: string): JuteWriter {
  return new JuteWriter().string(path).string(data).int(1).int(31).string('world').string('anyone');
}

export const txn = {
  create: (path: string, data = '', isEphemeral = true) =>
    body(1, withOpenAcl(path, data).bool(isEphemeral).int(1)),
  createContainer: (path: string) => body(19, withOpenAcl(path, '').int(1)),
  delete: (path: string) => body(2, new JuteWriter().string(path)),
  deleteContainer: (path: string) => body(20, new JuteWriter().string(path)),
  setData: (path: string, data: string) =>
    body(5, new JuteWriter().string(path).string(data).int(1)),
  error: () => body(-1, new JuteWriter().int(-110)),
  closeSession: (...paths: readonly string[]) =>
    body(
      -11,
      paths.reduce((writer, path) => writer.string(path), new JuteWriter().int(paths.length)),
    ),
  /** As written before ZooKeeper 3.6. */
  closeSessionWithoutPaths: () => body(-11, new JuteWriter()),
  multi: (...parts: readonly TxnBody[]) =>
    body(
      14,
      parts.reduce(
        (writer, { type, bytes }) => writer.int(type).bytes(bytes),
        new JuteWriter().int(parts.length),
      ),
    ),
};

export const txnLogHeader = Buffer.from('ZKLG\0\0\0\x02\0\0\0\0\0\0\0\0', 'latin1');

export interface TxnHeader {
  readonly sessionId: number;
  readonly cxid: number;
  readonly zxid: number;
  readonly timeMs: number;
}

/** A record with its checksum and a digest. */
export function txnRecord(
  { sessionId, cxid, zxid, timeMs }: TxnHeader,
  { type, bytes }: TxnBody,
): Buffer {
  const record = Buffer.alloc(12 + 32 + bytes.length + 12 + 1);
  const content = record.subarray(12, -1);
  content.writeUIntBE(sessionId, 2, 6);
  content.writeInt32BE(cxid, 8);
  content.writeUIntBE(zxid, 14, 6);
  content.writeUIntBE(timeMs, 22, 6);
  content.writeInt32BE(type, 28);
  bytes.copy(content, 32);
  content.writeInt32BE(2, 32 + bytes.length);
  let [low, high] = [1, 0];
  for (const byte of content) {
    low = (low + byte) % 65_521;
    high = (high + low) % 65_521;
  }
  record.writeUInt32BE(high * 0x10000 + low, 4);
  record.writeUInt32BE(content.length, 8);
  record.write('B', record.length - 1);
  return record;
}
