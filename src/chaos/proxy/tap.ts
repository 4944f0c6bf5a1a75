/** Passes the traffic of one proxied connection through a codec and a valve. */
import type { Socket } from 'node:net';
import { deferred } from '../../base/domain/deferred.ts';
import { errorMessage } from '../../base/domain/errors.ts';
import { injectedReply } from './injected-error.ts';
import { maxMessageBytes } from './size-limits.ts';
import type { SplitCommit } from './split-commit.ts';
import type {
  ClientFrame,
  CompleteRequest,
  RequestValve,
  ServerFrame,
  WireCodec,
  WireReply,
  WireRequest,
  ReplyLoss,
} from './wire.ts';

/** The proxy's side of a tap. */
export interface TapOutput {
  /** The client's connection. */
  readonly client: Socket;
  toServer(bytes: Buffer): void;
  toClient(bytes: Buffer): void;
  /** For a transport that reports errors itself: ends the call with the injected error. */
  failCall?(): void;
}

/** The proxy calls each direction in order, and waits for a call before it makes the next. */
export class Tap {
  readonly #codec: WireCodec;
  readonly #valve: RequestValve;
  readonly #output: TapOutput;
  readonly #inFlight = new Map<WireRequest, CompleteRequest>();
  readonly #failed = new WeakSet<WireRequest>();
  /** Received since the codec last returned a frame. */
  readonly #heldBytes = { request: 0, reply: 0 };
  #onIdle: (() => void) | undefined;
  /** The latest frame from the client, if it is a blocking request. */
  #blocking: ClientFrame | undefined;
  /** Later requests wait behind one that is admitted again. */
  #repeating: Promise<void> | undefined;
  #serverClosed = false;
  readonly #serverClosing = deferred<undefined>();
  #dropping = false;
  /** Once it is set, it takes the requests in place of the server. */
  #queue: ((request: WireRequest) => void) | undefined;

  constructor(codec: WireCodec, valve: RequestValve, output: TapOutput) {
    this.#codec = codec;
    this.#valve = valve;
    this.#output = output;
    valve.connected?.(output.client);
  }

  async fromClient(chunk: Buffer): Promise<void> {
    this.#blocking = undefined;
    if (this.#repeating !== undefined) await this.#repeating;
    await this.#forward(chunk);
  }

  async #forward(chunk: Buffer): Promise<void> {
    for (const frame of this.#decode('request', chunk, () => this.#codec.fromClient(chunk))) {
      this.#blocking = frame.request?.blocking === true ? frame : undefined;
      if (frame.request !== undefined) this.#queue?.(frame.request);
      const bytes = this.#queue === undefined ? await this.#admit(frame) : undefined;
      if (this.#dropping) return;
      if (bytes !== undefined) this.#output.toServer(bytes);
    }
  }

  async fromServer(chunk: Buffer): Promise<void> {
    const frames = this.#decode('reply', chunk, () => this.#codec.fromServer(chunk));
    for (const { bytes, completed } of frames) {
      for (const [request, reply] of completed) await this.#complete(request, reply);
      if (completed.some(([request]) => this.#repeat(request))) continue;
      await this.#valve.untilReachable?.();
      this.#output.toClient(bytes);
    }
  }

  /** A request with another one behind it is not repeated, because that would change their order. */
  #repeat(request: WireRequest): boolean {
    const frame = this.#blocking;
    if (frame?.request !== request || this.#valve.repeats?.(request) !== true) return false;
    this.#repeating = this.#forward(frame.bytes);
    return true;
  }

  /** @param reply the result of the requests in flight, if the server gave one as it closed */
  async serverClosed(reply?: WireReply): Promise<void> {
    this.#serverClosed = true;
    this.#serverClosing.resolve(undefined);
    for (const request of [...this.#inFlight.keys()]) await this.#complete(request, reply);
    await this.#valve.untilReachable?.();
  }

  /** @returns the bytes to forward */
  async #admit(frame: ClientFrame): Promise<Buffer | undefined> {
    const { bytes, request, fail, subscribes } = frame;
    if (subscribes !== undefined) await this.#noteSubscription(subscribes);
    if (request === undefined) return bytes;
    const isPipelined = this.#codec.serial && this.#inFlight.size > 0;
    if (isPipelined) await this.#untilIdle();
    let split: SplitCommit | undefined;
    const complete = await this.#valve.admit(request, {
      connection: this.#codec.serial ? this.#output.client : undefined,
      isPipelined,
      execute: async () => {
        split = await this.#executeUncommitted(frame);
        return split !== undefined;
      },
    });
    if (complete === undefined) {
      this.#drop(request);
      return undefined;
    }
    this.#inFlight.set(request, complete);
    return (await this.#replacementOf(request, fail)) ?? split?.commit ?? bytes;
  }

  /** @returns the bytes to forward in place of an admitted request, if the valve fails it */
  async #replacementOf(
    request: WireRequest,
    fail: ClientFrame['fail'],
  ): Promise<Buffer | undefined> {
    const fails = this.#valve.fails?.(request) === true;
    if (this.#serverClosed) await this.#complete(request, undefined);
    else if (fails) return this.#fail(request, fail);
    return undefined;
  }

  async #untilIdle(): Promise<void> {
    if (this.#inFlight.size > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
  }

  /** Only the replies to the earlier requests show whether a transaction is open. */
  async #executeUncommitted({ splitCommit }: ClientFrame): Promise<SplitCommit | undefined> {
    await this.#untilIdle();
    const split = this.#serverClosed ? undefined : splitCommit?.();
    if (split === undefined) return undefined;
    this.#output.toServer(split.execute);
    await Promise.race([split.executed, this.#serverClosing.promise]);
    return split;
  }

  async #noteSubscription(subscribes: boolean): Promise<void> {
    const { client } = this.#output;
    if (subscribes) this.#lose(await this.#valve.subscribing?.(client));
    else this.#valve.unsubscribing?.(client);
  }

  #drop(request: WireRequest): void {
    this.#queue = this.#valve.queueBehind?.(request);
    this.#dropping ||= this.#queue === undefined;
  }

  /** @returns the bytes to forward instead, if there are any */
  async #fail(request: WireRequest, fail: ClientFrame['fail']): Promise<Buffer | undefined> {
    if (this.#output.failCall !== undefined) {
      this.#dropping = true;
      await this.#complete(request, injectedReply);
      await this.#valve.untilReachable?.();
      this.#output.failCall();
    } else if (fail !== undefined && request.effect !== 'control') {
      this.#failed.add(request);
      return fail();
    }
    return undefined;
  }

  async #complete(request: WireRequest, reply: WireReply | undefined): Promise<void> {
    const failed = reply !== undefined && this.#failed.has(request);
    const loss = await this.#inFlight.get(request)?.(
      failed ? { ...reply, ...injectedReply } : reply,
    );
    this.#lose(loss);
    this.#inFlight.delete(request);
    if (this.#inFlight.size === 0) this.#onIdle?.();
  }

  #lose(loss: ReplyLoss | undefined): void {
    if (loss === undefined) return;
    this.#output.client.destroy();
    loss.onClosed();
  }

  *#decode<Frame extends ClientFrame | ServerFrame>(
    what: 'request' | 'reply',
    chunk: Buffer,
    decode: () => Iterable<Frame>,
  ): Iterable<Frame> {
    if (this.#dropping) return;
    this.#heldBytes[what] += chunk.length;
    if (this.#heldBytes[what] > maxMessageBytes) {
      this.#dropping = true;
      this.#valve.oversized?.(what);
      return;
    }
    try {
      for (const frame of decode()) {
        if (frame.bytes.length > 0) this.#heldBytes[what] = 0;
        yield frame;
      }
    } catch (error) {
      this.#dropping = true;
      this.#valve.undecodable(errorMessage(error));
    }
  }
}
