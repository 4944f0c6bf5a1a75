/** Sends the requests of a job search. Each is small, and a pass that takes too long is given up. */
import { formatDuration } from '../../../../base/domain/duration.ts';
import { TargetError } from '../../../../base/domain/errors.ts';
import type { Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { Command, Sender } from '../../client/connection.ts';
import { isAclRefusal, tolerated } from '../../client/errors.ts';
import { asArray, asText } from '../../client/replies.ts';
import type { JobServers } from './servers.ts';

/** Why a search was not complete. */
export interface SearchGap {
  readonly reason: string;
  readonly remedy?: string | undefined;
}

const commandsPerRequest = 200;
const keysPerScan = 1000;
const maxPassMs = 20_000;

/** The reader for one pass over the jobs. */
export class JobReader {
  readonly #servers: JobServers;
  readonly #signal: AbortSignal;
  readonly #deadlineMs = performance.now() + maxPassMs;
  readonly #scans = new Map<string, Promise<readonly Text[]>>();

  constructor(servers: JobServers, signal: AbortSignal) {
    this.#servers = servers;
    this.#signal = signal;
  }

  /** Returns a reply or an error for each command. @throws {TargetError} if the server fails */
  async sendAll(commands: readonly Command[]): Promise<unknown[]> {
    const replies: unknown[] = [];
    for (let at = 0; at < commands.length; at += commandsPerRequest) {
      const batch = commands.slice(at, at + commandsPerRequest);
      replies.push(...(await (await this.#sender()).sendAll(batch, this.#options())));
    }
    return replies;
  }

  async send(command: Command): Promise<unknown> {
    return (await this.#sender()).send(command, this.#options());
  }

  async members(set: Text): Promise<readonly Text[]> {
    return this.#names(await this.#sender(), (cursor) => ['SSCAN', textToBuffer(set), cursor]);
  }

  /** Stores that look for the same keys share one scan. */
  keys(glob: Text, type: string | undefined): Promise<readonly Text[]> {
    const id = `${type ?? ''} ${glob}`;
    const scan = this.#scans.get(id) ?? this.#scan(glob, type);
    this.#scans.set(id, scan);
    return scan;
  }

  async #scan(glob: Text, type: string | undefined): Promise<readonly Text[]> {
    const filter = ['MATCH', textToBuffer(glob), ...(type === undefined ? [] : ['TYPE', type])];
    const found = await Promise.all(
      (await this.#servers.primaries(this.#signal)).map((server) =>
        this.#names(server, (cursor) => ['SCAN', cursor, ...filter]),
      ),
    );
    return found.flat();
  }

  async #names(server: Sender, command: (cursor: string) => Command): Promise<readonly Text[]> {
    const names = new Set<Text>();
    let cursor = '0';
    do {
      const reply = await server.send([...command(cursor), 'COUNT', keysPerScan], this.#options());
      const [next, page] = asArray(reply, 'SCAN');
      for (const name of asArray(page, 'SCAN')) names.add(asText(name, 'SCAN'));
      cursor = asText(next, 'SCAN');
    } while (cursor !== '0');
    return [...names];
  }

  #sender(): Promise<Sender> {
    return this.#servers.sender(this.#signal);
  }

  #options(): { readonly signal: AbortSignal } {
    if (performance.now() <= this.#deadlineMs) return { signal: this.#signal };
    throw new TargetError(`it was stopped after ${formatDuration(maxPassMs)}`, { code: 'timeout' });
  }
}

/** @throws an interruption or an unexpected error */
export function toGap(failure: unknown, key?: Text): SearchGap {
  const error = tolerated(failure);
  if (isAclRefusal(error)) {
    return {
      reason: `this account may not read ${key ?? 'the queues'}`,
      remedy: 'grant +@read -keys and a key pattern that covers the queues',
    };
  }
  const subject = key === undefined ? 'the search failed' : `${key} could not be read`;
  return { reason: `${subject}: ${error.message}` };
}
