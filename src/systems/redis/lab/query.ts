/** Sends commands to a lab's Redis server without a client library. */
import { querySocket } from '../../../lab/wire.ts';

/** Redis commands in one pipeline; returns the raw replies, one after the other. */
export function queryRedis(
  port: number,
  commands: readonly (readonly string[])[],
  tls = false,
): Promise<string> {
  const encoded = commands.map(
    (words) =>
      `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`,
  );
  // Not ended by QUIT: a sentinel does not know it.
  return querySocket(
    port,
    encoded.join(''),
    (answer) => holdsReplies(answer, commands.length),
    tls,
  );
}

/** Whether the text (a character a byte) holds so many complete replies. */
function holdsReplies(text: string, wanted: number): boolean {
  let [at, missing] = [0, wanted];
  while (missing > 0) {
    const end = text.indexOf('\r\n', at);
    if (end === -1) return false;
    const [kind, size] = [text[at], Number(text.slice(at + 1, end))];
    at = end + 2;
    missing -= 1;
    if (kind === '$' && size >= 0) at += size + 2;
    // The members of an array come as replies of their own.
    if (kind === '*' && size > 0) missing += size;
  }
  return at <= text.length;
}
