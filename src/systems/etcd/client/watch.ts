/**
 * A raw etcd watch. etcd3's watcher hides the cancel reason and reconnects automatically. This one
 * reports the compact revision and never reconnects.
 */
import type { IEvent, IKeyValue, IWatchCreateRequest, IWatchRequest, IWatchResponse } from 'etcd3';
import { type FencepostError, Interrupted, TargetError } from '../../../base/domain/errors.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { Wakeable } from '../../../base/domain/waiting.ts';
import type { EtcdConnection, MemberStream } from './connection.ts';
import { rangeFields, type KeyRange } from './key-range.ts';

export interface WatchRequest extends KeyRange {
  /** The first revision to report. */
  readonly startRevision: bigint;
  /** Include each key's previous value. */
  readonly previous: boolean;
}

/** One change of a key. */
export interface KeyEvent extends Omit<IEvent, 'prev_kv'> {
  /** The previous value, if requested. Null if it was compacted, despite etcd3's types. */
  readonly prev_kv: IKeyValue | null;
}

export type WatchMessage =
  | { readonly kind: 'created' }
  /** Changes in revision order. */
  | { readonly kind: 'events'; readonly events: readonly KeyEvent[] }
  /** The reply to `queryProgress`, with the member's current revision. */
  | { readonly kind: 'progress'; readonly revision: bigint }
  /** The start revision was compacted, and history begins at `revision`. Ends the watch. */
  | { readonly kind: 'compacted'; readonly revision: bigint };

/** An open watch. The caller must close it. */
export interface Watch extends Pick<MemberStream<unknown>, 'checkMember'> {
  /**
   * Returns the next message, or undefined after `timeoutMs`.
   * @throws {TargetError} if the stream fails
   * @throws {Interrupted}
   */
  next(timeoutMs: number): Promise<WatchMessage | undefined>;
  queryProgress(): void;
  /** Idempotent. */
  close(): void;
}

/** The part of the stream that is used. */
interface Stream {
  write(request: IWatchRequest): void;
  end(): void;
  cancel(): void;
  on(event: 'data', listener: (message: IWatchResponse) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'end', listener: () => void): unknown;
}

/** Opens a watch on the member in use. */
export async function openWatch(
  connection: EtcdConnection,
  request: WatchRequest,
  signal: AbortSignal,
): Promise<Watch> {
  const stream = await connection.stream<Stream>((api, options) => api.watchClient.watch(options), {
    signal,
  });
  return new OpenWatch(connection, stream, request, signal);
}

class OpenWatch implements Watch {
  readonly checkMember: Watch['checkMember'];
  readonly #stream: Stream;
  readonly #signal: AbortSignal;
  readonly #messages: WatchMessage[] = [];
  #failure: FencepostError | undefined;
  #closed = false;
  readonly #wake: Wakeable;

  constructor(
    connection: EtcdConnection,
    { stream, checkMember }: MemberStream<Stream>,
    request: WatchRequest,
    signal: AbortSignal,
  ) {
    this.checkMember = checkMember;
    this.#stream = stream;
    this.#signal = signal;
    this.#wake = new Wakeable(signal);
    stream.on('data', (message) => {
      this.#take(message);
    });
    stream.on('error', (error) => {
      this.#fail(connection.translate(error));
    });
    stream.on('end', () => {
      this.#fail(
        new TargetError(`${connection.display} closed the etcd watch stream`, {
          code: 'target-lost',
          hint: 'check that the etcd member is running, then try again',
        }),
      );
    });
    const create: IWatchCreateRequest = {
      ...rangeFields(request),
      start_revision: String(request.startRevision),
      prev_kv: request.previous,
    };
    stream.write({ create_request: create });
  }

  async next(timeoutMs: number): Promise<WatchMessage | undefined> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      if (this.#signal.aborted) throw new Interrupted();
      const message = this.#messages.shift();
      if (message !== undefined) return message;
      if (this.#failure !== undefined) throw this.#failure;
      const leftMs = deadline - performance.now();
      if (leftMs <= 0) return undefined;
      await this.#wake.sleep(leftMs);
    }
  }

  queryProgress(): void {
    if (!this.#closed) this.#stream.write({ progress_request: {} });
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#stream.end();
    this.#stream.cancel();
  }

  #take(message: IWatchResponse): void {
    if (message.canceled) {
      const compacted = BigInt(message.compact_revision);
      if (compacted > 0n) this.#push({ kind: 'compacted', revision: compacted });
      else this.#fail(refusedWatch(message.cancel_reason));
    } else if (message.created) this.#push({ kind: 'created' });
    else if (message.events.length > 0) this.#push({ kind: 'events', events: message.events });
    else this.#push({ kind: 'progress', revision: BigInt(message.header.revision) });
  }

  #push(message: WatchMessage): void {
    this.#messages.push(message);
    this.#wake.up();
  }

  #fail(error: FencepostError): void {
    // Canceling the stream in `close` also emits an error.
    if (!this.#closed) this.#failure ??= error;
    this.#wake.up();
  }
}

/** etcd cancels with an empty reason when the account may not read the whole range. */
function refusedWatch(reason: string): FencepostError {
  const text = stringToText(reason);
  return new TargetError(
    text === '' || text.includes('permission denied')
      ? 'this account lacks permission to watch the whole key range'
      : `the watch was cancelled: ${text}`,
    {
      code: text === '' || text.includes('permission denied') ? 'permission-denied' : 'target-lost',
    },
  );
}

/** Zero without an event. */
export function revisionOf(event: KeyEvent | undefined): bigint {
  return BigInt(event?.kv.mod_revision ?? 0);
}

/** Longer than the 100 ms interval at which a member syncs lagging watches. */
const settleMs = 130;
const settledAfter = { answers: 2, silences: 6 } as const;

/**
 * Reads all events up to `revision`. An event of that revision or a later one is the last. Without
 * one, this waits for two progress replies with no event between them, because a reply can overtake
 * pending events before 3.4.25 and 3.5.8. If the member does not support progress requests, it
 * returns after a quiet period.
 * @param isEnough ends the read early
 * @returns the compact revision, if compaction ended the watch
 * @throws {FencepostError} if the watch is quiet because its member is silent or has no leader
 */
export async function readUntil(
  watch: Watch,
  revision: bigint,
  onEvents: (events: readonly KeyEvent[]) => void,
  isEnough?: () => boolean,
): Promise<bigint | undefined> {
  const isLast = (events: readonly KeyEvent[]): boolean =>
    revisionOf(events.at(-1)) >= revision || isEnough?.() === true;
  let [answers, silences] = [0, 0];
  while (answers < settledAfter.answers && silences < settledAfter.silences) {
    watch.queryProgress();
    const until = performance.now() + settleMs;
    let heard = false;
    for (;;) {
      const message = await watch.next(Math.max(0, until - performance.now()));
      if (message === undefined) break;
      if (message.kind === 'compacted') return message.revision;
      if (message.kind === 'events') {
        onEvents(message.events);
        if (isLast(message.events)) return undefined;
        [answers, silences] = [0, 0];
      }
      if (message.kind === 'progress' && message.revision >= revision) heard = true;
    }
    if (heard) answers += 1;
    else silences += 1;
    if (!heard) await watch.checkMember();
  }
  return undefined;
}
