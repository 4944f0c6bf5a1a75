/** Readiness checks over a bare socket. */
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';

/** One question, one deadline: a server that is starting may accept and never answer. */
export const requestTimeoutMs = 2000;

/**
 * Sends text and returns what came back, until the server closes or `enough` says so.
 * Rejects when the connection fails or the deadline passes.
 */
export function querySocket(
  port: number,
  question: string,
  enough: (answer: string) => boolean,
  tls = false,
): Promise<string> {
  return new Promise((resolve, reject) => {
    let answer = '';
    const where = { port, host: '127.0.0.1' };
    // Unverified: it is our own child, and nothing secret but its own password is said.
    const socket = tls ? connectTls({ ...where, rejectUnauthorized: false }) : connect(where);
    socket.setTimeout(requestTimeoutMs, () => {
      socket.destroy(new Error(`no answer on port ${port} within ${requestTimeoutMs} ms`));
    });
    // A character a byte: Redis counts bytes.
    socket.setEncoding('latin1').on('data', (part: string) => {
      answer += part;
      if (enough(answer)) socket.end();
    });
    socket.once('error', reject).once('close', () => {
      resolve(answer);
    });
    socket.write(question);
  });
}
