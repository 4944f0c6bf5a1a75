/**
 * Relays a WebSocket connection. Each message of the client is a write. The protocol has no replies,
 * so a message is complete once it is forwarded.
 * @see https://www.rfc-editor.org/rfc/rfc6455#section-5.2
 */
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { splitterBy } from './framing.ts';
import { injectedMessage, injectedReply } from './injected-error.ts';
import { maxMessageBytes } from './size-limits.ts';
import type { RequestValve, WireRequest } from './wire.ts';

/** Opcodes of the first frame of a text or binary message. */
const messageOpcodes = [1, 2];
/** A close frame with the code 1013, "try again later". There is no other way to report an error. */
const injectedClose = Buffer.of(
  0x88,
  2 + injectedMessage.length,
  0x03,
  0xf5,
  ...Buffer.from(injectedMessage),
);

function frameEnd(bytes: Buffer): number | undefined {
  if (bytes.length < 2) return undefined;
  const shortLength = bytes.readUInt8(1) & 0x7f;
  const lengthBytes = [2, 8][shortLength - 126] ?? 0;
  if (bytes.length < 2 + lengthBytes) return undefined;
  const lowBytes = Math.min(lengthBytes, 6);
  const length =
    lengthBytes === 0 ? shortLength : bytes.readUIntBE(2 + lengthBytes - lowBytes, lowBytes);
  const maskBytes = bytes.readUInt8(1) & 0x80 ? 4 : 0;
  const end = 2 + lengthBytes + maskBytes + length;
  return end <= bytes.length ? end : undefined;
}

async function* framesOf(
  socket: AsyncIterable<Buffer>,
  onOversized: () => void,
): AsyncIterable<Buffer> {
  const splitter = splitterBy((bytes) => {
    if (bytes.length <= maxMessageBytes) return frameEnd(bytes);
    onOversized();
    throw new Error('a WebSocket frame is too large');
  });
  for await (const chunk of socket) yield* splitter.push(chunk);
}

/** @param path without values */
export async function relayWebSocket(
  client: Socket,
  server: Socket,
  path: string,
  valve: RequestValve,
): Promise<void> {
  async function* toServer(source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const frame of framesOf(source, () => valve.oversized?.('request'))) {
      const isMessage = messageOpcodes.includes(frame.readUInt8(0) & 0x0f);
      const request: WireRequest = {
        text: `WebSocket message ${path}`,
        effect: isMessage ? 'write' : 'control',
      };
      const complete = await valve.admit(request);
      if (complete === undefined) return;
      if (valve.fails?.(request) === true && isMessage) {
        await complete(injectedReply);
        await new Promise<void>((resolve) => client.end(injectedClose, resolve));
        return;
      }
      yield frame;
      const loss = await complete({ text: 'sent', status: 'accepted' });
      if (loss === undefined) continue;
      client.destroy();
      loss.onClosed();
    }
  }
  async function* toClient(source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const frame of framesOf(source, () => valve.oversized?.('reply'))) {
      await valve.untilReachable?.();
      yield frame;
    }
  }
  try {
    await Promise.all([pipeline(client, toServer, server), pipeline(server, toClient, client)]);
  } finally {
    server.destroy();
  }
}
