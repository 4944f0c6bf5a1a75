/** Passes the traffic of one proxied connection through a codec and a gate. */
import type { Socket } from 'node:net';
import type { CompleteRequest, RequestGate, WireCodec, WireReply, WireRequest } from './wire.ts';

/** The proxy's side of a tap. */
export interface TapOutput {
  /** The client's connection. */
  readonly client: Socket;
  toServer(bytes: Buffer): void;
  toClient(bytes: Buffer): void;
}

/** The proxy calls each direction in order, and waits for a call before it makes the next. */
export class Tap {
  readonly #codec: WireCodec;
  readonly #gate: RequestGate;
  readonly #output: TapOutput;
  readonly #inFlight = new Map<WireRequest, CompleteRequest>();
  #onIdle: (() => void) | undefined;
  #serverClosed = false;
  #dropping = false;

  constructor(codec: WireCodec, gate: RequestGate, output: TapOutput) {
    this.#codec = codec;
    this.#gate = gate;
    this.#output = output;
    gate.connected?.(output.client);
  }

  async fromClient(chunk: Buffer): Promise<void> {
    const frames = this.#decode(() => this.#codec.fromClient(chunk));
    for (const { bytes, request } of frames) {
      if (request !== undefined) await this.#admit(request);
      if (this.#dropping) return;
      this.#output.toServer(bytes);
    }
  }

  async fromServer(chunk: Buffer): Promise<void> {
    for (const { bytes, completed } of this.#decode(() => this.#codec.fromServer(chunk))) {
      for (const [request, reply] of completed) await this.#complete(request, reply);
      await this.#gate.untilReachable?.();
      this.#output.toClient(bytes);
    }
  }

  /** @param reply the result of the requests in flight, if the server gave one as it closed */
  async serverClosed(reply?: WireReply): Promise<void> {
    this.#serverClosed = true;
    for (const request of [...this.#inFlight.keys()]) await this.#complete(request, reply);
    await this.#gate.untilReachable?.();
  }

  async #admit(request: WireRequest): Promise<void> {
    if (this.#codec.serial && this.#inFlight.size > 0) {
      await new Promise<void>((resolve) => (this.#onIdle = resolve));
    }
    const complete = await this.#gate.admit(request);
    if (complete === undefined) this.#dropping = true;
    else if (this.#serverClosed) await complete(undefined);
    else this.#inFlight.set(request, complete);
  }

  async #complete(request: WireRequest, reply: WireReply | undefined): Promise<void> {
    const loss = await this.#inFlight.get(request)?.(reply);
    if (loss !== undefined) {
      this.#output.client.destroy();
      loss.onClosed();
    }
    this.#inFlight.delete(request);
    if (this.#inFlight.size === 0) this.#onIdle?.();
  }

  #decode<T>(decode: () => readonly T[]): readonly T[] {
    if (this.#dropping) return [];
    try {
      return decode();
    } catch (error) {
      this.#dropping = true;
      this.#gate.undecodable(error instanceof Error ? error.message : String(error));
      return [];
    }
  }
}
