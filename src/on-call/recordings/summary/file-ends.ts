/** Reads the start and the end of a log of any size. */
import { open, stat } from 'node:fs/promises';

interface FileEnds {
  readonly bytes: number;
  readonly start: string;
  /** Only whole lines. */
  readonly lastLines: readonly string[];
}

const startBytes = 100;

export async function readEnds(file: string, endBytes: number): Promise<FileEnds> {
  const facts = await stat(file);
  if (!facts.isFile()) throw new Error('it is not a regular file');
  const handle = await open(file, 'r');
  const read = async (position: number, length: number): Promise<string> => {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(length), 0, length, position);
    return buffer.toString('utf8', 0, bytesRead);
  };
  try {
    const from = Math.max(0, facts.size - endBytes);
    const lines = (await read(from, facts.size - from)).split('\n');
    const start = await read(0, startBytes);
    return { bytes: facts.size, start, lastLines: lines.slice(from > 0 ? 1 : 0, -1) };
  } finally {
    await handle.close();
  }
}
