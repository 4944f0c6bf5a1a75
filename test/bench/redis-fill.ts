/** Writes many keys to Redis quickly. */
import { once } from 'node:events';
import { connect } from 'node:net';

export async function fill(
  port: number,
  count: number,
  commandsFor: (n: number) => string,
): Promise<void> {
  const socket = connect(port, '127.0.0.1');
  socket.write(command('CLIENT', 'REPLY', 'OFF'));
  let batch = '';
  for (let n = 0; n < count; n += 1) {
    batch += commandsFor(n);
    if (batch.length < 65_536) continue;
    if (!socket.write(batch)) await once(socket, 'drain');
    batch = '';
  }
  // PONG confirms that all earlier commands have completed.
  socket.end(batch + command('CLIENT', 'REPLY', 'ON') + command('PING'));
  for await (const reply of socket) if (String(reply).includes('PONG')) break;
}

export function command(...words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}

/** Returns eight deterministic pseudorandom hex digits (Knuth's multiplicative hash). */
export function hex(n: number): string {
  return (Math.imul(n + 1, 2654435761) >>> 0).toString(16).padStart(8, '0');
}
