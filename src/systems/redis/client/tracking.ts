/** Turns on client tracking for one socket. */
import type { Redis } from 'ioredis';
import { respFraming } from '../framing.ts';
import { isAclRefusal } from './errors.ts';
import type { Command } from './session.ts';
import { isRejection } from './support.ts';

/** @param keys null if the server was flushed */
export type OnChange = (keys: readonly Buffer[] | null) => void;

/** Tries RESP2 first. Redis Cloud has no REDIRECT, and sends its reports only as RESP3 pushes. */
export async function startTracking(
  client: Redis,
  send: (command: Command) => Promise<unknown>,
  prefixes: readonly Buffer[],
  onChange: OnChange,
): Promise<void> {
  const scope = ['BCAST', ...prefixes.flatMap((prefix) => ['PREFIX', prefix])];
  try {
    const id = String(await send(['CLIENT', 'ID']));
    await send(['CLIENT', 'TRACKING', 'ON', 'REDIRECT', id, ...scope]);
  } catch (error) {
    if (isAclRefusal(error) || !isRejection(error)) throw error;
    await send(['HELLO', 3]).catch((second: unknown) => {
      throw isRejection(second) ? error : second;
    });
    listenToPushes(client, onChange);
    await send(['CLIENT', 'TRACKING', 'ON', ...scope]);
    return;
  }
  client.on('messageBuffer', (_channel, keys: unknown) => {
    onChange(Array.isArray(keys) ? keys : null);
  });
  await send(['subscribe', '__redis__:invalidate']);
}

const invalidation = Buffer.from('>2\r\n$10\r\ninvalidate\r\n');

/** ioredis discards these pushes, so they are read from its socket. */
function listenToPushes(client: Redis, onChange: OnChange): void {
  const splitter = respFraming.splitter();
  client.stream.on('data', (bytes: Buffer) => {
    for (const frame of splitter.push(bytes)) {
      if (frame.subarray(0, invalidation.length).equals(invalidation))
        onChange(parseKeys(frame.subarray(invalidation.length)));
    }
  });
}

/** Parses an array of strings. Returns null for a null. */
function parseKeys(value: Buffer): readonly Buffer[] | null {
  const keys: Buffer[] = [];
  let at = value.indexOf('\n') + 1;
  while (at < value.length) {
    const start = value.indexOf('\n', at) + 1;
    const end = start + Number(value.toString('latin1', at + 1, start));
    keys.push(Buffer.from(value.subarray(start, end)));
    at = end + 2;
  }
  return keys.length === 0 ? null : keys;
}
