/** The server side of the resource's JSON lines. A connection's requests run in order. */
import type { Socket } from 'node:net';
import { z } from 'zod';
import { LineSplitter } from '../../base/domain/line-splitter.ts';
import { resourceRequest, type ResourceRequest } from '../../chaos/services/resource/resource.ts';

const withId = z.looseObject({ requestId: z.string() });

/**
 * An invalid request gets an error reply if it has a `requestId`. Otherwise the connection closes.
 */
function parseRequest(line: string): ResourceRequest | { readonly refused: unknown } {
  const value: unknown = JSON.parse(line);
  const parsed = resourceRequest.safeParse(value);
  if (parsed.success) return parsed.data;
  const { requestId } = withId.parse(value);
  const detail = z.prettifyError(parsed.error);
  return {
    refused: {
      requestId,
      accepted: false,
      code: 'bad-request',
      detail,
      version: null,
      replayed: false,
    },
  };
}

export function serveRequests(
  socket: Socket,
  answer: (request: ResourceRequest) => Promise<unknown>,
): void {
  const lines = new LineSplitter();
  let queue: Promise<void> = Promise.resolve();
  const handle = async (line: string): Promise<void> => {
    const request = parseRequest(line);
    const reply = 'refused' in request ? request.refused : await answer(request);
    if (socket.writable) socket.write(`${JSON.stringify(reply)}\n`);
  };
  socket.setEncoding('utf8');
  socket.setNoDelay(true);
  // A disconnected client determines its own outcome. The transaction stays atomic.
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: string) => {
    try {
      for (const line of lines.push(chunk)) {
        queue = queue
          .then(() => handle(line))
          .catch(() => {
            socket.destroy();
          });
      }
    } catch {
      // The line is too long to be a valid request.
      socket.destroy();
    }
  });
}
