/** Checks that a server disconnects a subscriber that stops reading, before its memory fills up. */
import type { Sender } from '../../client/connection.ts';

/** The default hard limit for subscribers, assumed if CONFIG GET is denied. */
const defaultLimitBytes = 32 * 1024 * 1024;
const maxShareOfMemory = 1 / 4;

/** A limit of 0 means none. */
export interface BufferRoom {
  /** The most that the server buffers for a subscriber. */
  readonly limitBytes: number;
  readonly maxMemoryBytes: number;
  readonly usedMemoryBytes: number;
}

export async function readBufferRoom(server: Sender, signal: AbortSignal): Promise<BufferRoom> {
  const [config, memory] = await server.sendAll(
    [
      ['CONFIG', 'GET', 'client-output-buffer-limit'],
      ['INFO', 'memory'],
    ],
    { signal },
  );
  return {
    limitBytes: Number(/pubsub (\d+)/.exec(String(config))?.[1] ?? defaultLimitBytes),
    maxMemoryBytes: Number(/^maxmemory:(\d+)/m.exec(String(memory))?.[1] ?? 0),
    usedMemoryBytes: Number(/^used_memory:(\d+)/m.exec(String(memory))?.[1] ?? 0),
  };
}

/** Returns why it is unsafe to subscribe, if it is. */
export async function bufferProblem(
  server: Sender,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { limitBytes, maxMemoryBytes: maxBytes } = await readBufferRoom(server, signal);
  if (limitBytes > 0 && (maxBytes === 0 || limitBytes <= maxBytes * maxShareOfMemory))
    return undefined;
  const wanted = maxBytes === 0 ? 'such as 32mb' : 'of at most a quarter of maxmemory';
  return `a paused watch could fill the server's memory; set a hard client-output-buffer-limit for pubsub ${wanted}, and grant +config|get`;
}
