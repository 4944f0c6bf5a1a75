/**
 * Reads the output of MONITOR for a limited time. The server enforces both limits itself, so they
 * hold if this process is suspended or cut off:
 * - The buffer of a monitor has no limit by default, but that of a subscriber has. So the
 *   connection also subscribes. RESP3 then still accepts other commands.
 * - MONITOR is sent together with a WAIT that can only time out, and with QUIT.
 */
import { randomBytes } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { Interrupted } from '../../../base/domain/errors.ts';
import { respFraming } from '../framing.ts';

export interface MonitorRequest {
  readonly forMs: number;
  readonly maxBytes: number;
  /** How long the server may take to answer, besides `forMs`. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly onStart: () => void;
  /** Receives each command as the server prints it, which is in ASCII. */
  readonly onLine: (line: string) => void;
}

export type MonitorEnd =
  | { readonly by: 'time' | 'bytes' | 'disconnection'; readonly monitoredMs: number }
  | { readonly by: 'refusal'; readonly command: MonitorCommand; readonly reply: string };

/** In the order of their replies. */
const commands = ['HELLO', 'SUBSCRIBE', 'MONITOR', 'WAIT'] as const;
type MonitorCommand = (typeof commands)[number];

const unreachableReplicas = 1_000_000;
const monitoredLine = /^\+\d/;

/**
 * Takes over the socket of an idle connection, and closes it.
 * @throws {Interrupted}
 */
export async function monitor(socket: Duplex, request: MonitorRequest): Promise<MonitorEnd> {
  const { forMs, timeoutMs, signal } = request;
  const ended = new AbortController();
  try {
    return await new Promise<MonitorEnd>((resolve, reject) => {
      const reader = new MonitorReader(socket, request, resolve);
      const lost = (): void => {
        reader.end('disconnection');
      };
      const interrupt = (): void => {
        reject(new Interrupted({ definite: true }));
      };
      // A single timer would be due after a suspension, before the replies that have arrived are read.
      let timer = setTimeout(() => {
        timer = setTimeout(lost, timeoutMs);
      }, forMs);
      ended.signal.addEventListener('abort', () => {
        clearTimeout(timer);
      });
      signal.addEventListener('abort', interrupt, { signal: ended.signal });
      if (signal.aborted) interrupt();
      socket.removeAllListeners('data').on('data', reader.push).on('close', lost);
      send(socket, ['HELLO', 3], ['SUBSCRIBE', `fencepost-${randomBytes(8).toString('hex')}`]);
    });
  } finally {
    ended.abort();
    socket.destroy();
  }
}

function send(socket: Duplex, ...all: readonly (readonly (string | number)[])[]): void {
  const bulk = (word: string | number): string => `$${String(word).length}\r\n${word}\r\n`;
  socket.write(all.map((words) => `*${words.length}\r\n${words.map(bulk).join('')}`).join(''));
}

class MonitorReader {
  readonly #socket: Duplex;
  readonly #request: MonitorRequest;
  readonly #resolve: (end: MonitorEnd) => void;
  readonly #splitter = respFraming.splitter();
  #replies = 0;
  #bytes = 0;
  #startedMs: number | undefined;
  #hasEnded = false;

  constructor(socket: Duplex, request: MonitorRequest, resolve: (end: MonitorEnd) => void) {
    this.#socket = socket;
    this.#request = request;
    this.#resolve = resolve;
  }

  readonly push = (chunk: Buffer): void => {
    this.#bytes += chunk.length;
    for (const frame of this.#splitter.push(chunk)) {
      if (this.#hasEnded) return;
      const text = frame.toString('latin1', 0, frame.length - 2);
      if (monitoredLine.test(text)) this.#request.onLine(text.slice(1));
      else this.#takeReply(text);
    }
    if (this.#bytes > this.#request.maxBytes) this.end('bytes');
  };

  #takeReply(reply: string): void {
    const command = commands[this.#replies++] ?? 'WAIT';
    if (reply.startsWith('-')) this.#finish({ by: 'refusal', command, reply: reply.slice(1) });
    else if (command === 'WAIT') this.end('time');
    else if (command === 'SUBSCRIBE')
      send(this.#socket, ['MONITOR'], ['WAIT', unreachableReplicas, this.#request.forMs], ['QUIT']);
    else if (command === 'MONITOR') {
      this.#startedMs = performance.now();
      this.#request.onStart();
    }
  }

  end(by: Exclude<MonitorEnd['by'], 'refusal'>): void {
    const { forMs } = this.#request;
    const elapsedMs = Math.round(performance.now() - (this.#startedMs ?? performance.now()));
    this.#finish({ by, monitoredMs: by === 'time' ? forMs : Math.min(forMs, elapsedMs) });
  }

  #finish(end: MonitorEnd): void {
    this.#hasEnded = true;
    this.#resolve(end);
  }
}
