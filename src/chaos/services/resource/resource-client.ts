/**
 * A worker's connection to the business resource. Each call sends one request. If no reply arrives,
 * the outcome is unknown and the out-of-sync connection is closed.
 */
import { connect, type Socket } from 'node:net';
import { z } from 'zod';
import { errorMessage } from '../../../base/domain/errors.ts';
import { LineSplitter } from '../../../base/domain/line-splitter.ts';
import type { Endpoint } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import {
  drawReply,
  readReply,
  writeReply,
  type DrawReply,
  type DrawRequest,
  type ReadReply,
  type ReadRequest,
  type ResourceRequest,
  type WriteReply,
  type WriteRequest,
} from './resource.ts';

/** `fail` means that nothing was written; a refusal comes as `ok` with `accepted: false`. */
export type ResourceOutcome<T> =
  | { readonly outcome: 'ok'; readonly reply: T }
  | { readonly outcome: 'fail' | 'unknown'; readonly code: string; readonly detail?: string };

const anyReply = z.looseObject({ requestId: z.string() });

interface Waiting {
  resolve(value: unknown): void;
  reject(error: Error): void;
}

export class ResourceClient {
  readonly #endpoint: Endpoint;
  readonly #timeoutMs: number;
  readonly #waiting = new Map<string, Waiting>();
  #socket: Socket | undefined;

  constructor(endpoint: Endpoint, timeoutMs: number) {
    this.#endpoint = endpoint;
    this.#timeoutMs = timeoutMs;
  }

  write(request: WriteRequest): Promise<ResourceOutcome<WriteReply>> {
    return this.call(request, writeReply);
  }

  read(request: ReadRequest): Promise<ResourceOutcome<ReadReply>> {
    return this.call(request, readReply);
  }

  draw(request: DrawRequest): Promise<ResourceOutcome<DrawReply>> {
    return this.call(request, drawReply);
  }

  close(): void {
    this.#socket?.destroy();
    this.#socket = undefined;
  }

  /** Sends `request` and parses its reply as `shape`. Never rejects. */
  async call<T>(request: ResourceRequest, shape: z.ZodType<T>): Promise<ResourceOutcome<T>> {
    let socket: Socket;
    try {
      socket = this.#socket ?? (await this.#open());
    } catch (error) {
      return { outcome: 'fail', code: 'connect-failed', detail: messageOf(error) };
    }
    try {
      return { outcome: 'ok', reply: shape.parse(await this.#exchange(socket, request)) };
    } catch (error) {
      socket.destroy();
      const code = error instanceof Lost ? error.code : 'bad-reply';
      return { outcome: 'unknown', code, detail: messageOf(error) };
    }
  }

  #open(): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host: this.#endpoint.host, port: this.#endpoint.port });
      socket.setNoDelay(true);
      socket.setEncoding('utf8');
      socket.setTimeout(this.#timeoutMs, () => {
        if (socket.connecting) socket.destroy(new Error('connecting took too long'));
      });
      socket.once('error', reject);
      socket.once('connect', () => {
        this.#socket = socket;
        resolve(socket);
      });
      const lines = new LineSplitter();
      socket.on('data', (chunk: string) => {
        try {
          for (const line of lines.push(chunk)) this.#arrived(line);
        } catch {
          // Malformed reply. Pending calls get `connection-lost`, an unknown outcome.
          socket.destroy();
        }
      });
      socket.once('close', () => {
        if (this.#socket === socket) this.#socket = undefined;
        for (const waiting of this.#waiting.values()) waiting.reject(new Lost('connection-lost'));
      });
    });
  }

  #arrived(line: string): void {
    const reply = anyReply.parse(JSON.parse(line));
    this.#waiting.get(reply.requestId)?.resolve(reply);
  }

  #exchange(socket: Socket, request: { readonly requestId: string }): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const { requestId } = request;
      // After a process pause the timer is overdue. Wait one more turn to read pending replies.
      const timer = setTimeout(() => {
        setImmediate(() => {
          reject(new Lost('timeout'));
        });
      }, this.#timeoutMs);
      const done = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(requestId);
      };
      this.#waiting.set(requestId, {
        resolve: (value) => {
          done();
          resolve(value);
        },
        reject: (error) => {
          done();
          reject(error);
        },
      });
      socket.write(`${JSON.stringify(request)}\n`);
    });
  }
}

class Lost extends Error {
  readonly code: 'timeout' | 'connection-lost';
  constructor(code: 'timeout' | 'connection-lost') {
    super(code === 'timeout' ? 'no reply in time' : 'the connection ended before the reply');
    this.code = code;
  }
}

function messageOf(error: unknown): string {
  return stringToText(errorMessage(error));
}
