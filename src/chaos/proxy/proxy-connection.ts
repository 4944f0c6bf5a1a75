/** One proxied worker connection. Pairs frames, applies faults and forwards the rest. */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { displayEndpoint } from '../../base/domain/target.ts';
import type { Tap } from './tap.ts';
import type { ProxiedExchange, ProxyFaults } from './proxy-faults.ts';
import type { Direction, ReplyRewriter, TcpProxyOptions } from './proxy.ts';
import { withConnectLimit } from './connect-limit.ts';

export class ProxyConnection {
  readonly #worker: Socket;
  readonly #server: Socket;
  readonly #options: TcpProxyOptions;
  readonly #faults: ProxyFaults;
  readonly #tap: Tap | undefined;
  readonly #rewriter: ReplyRewriter | undefined;
  readonly #waiting = new Map<string, ProxiedExchange[]>();
  readonly #order: Record<Direction, Promise<void>> = {
    'to-server': Promise.resolve(),
    'to-worker': Promise.resolve(),
  };
  /** A reply was dropped and the worker matches replies by order, so drop all later ones. */
  #mute = false;
  #outOfStep = false;
  #halved = false;

  constructor(worker: Socket, options: TcpProxyOptions, faults: ProxyFaults) {
    this.#worker = worker;
    this.#options = options;
    this.#faults = faults;
    this.#rewriter = options.newRewriter?.();
    this.#tap = options.tap?.({
      client: worker,
      toServer: (bytes) => this.#write('to-server', bytes),
      toClient: (bytes) => this.#write('to-worker', bytes),
    });
    // Do not read or count worker bytes until the upstream connection is open.
    worker.pause();
    worker.setNoDelay(true);
    const { upstream, tls } = options;
    const resume = (): void => {
      this.#server.setNoDelay(true);
      worker.resume();
    };
    this.#server =
      tls === undefined
        ? withConnectLimit(connect({ host: upstream.host, port: upstream.port }, resume), upstream)
        : connectTls({ ...tls, host: upstream.host, port: upstream.port }, resume);
    this.#pump(worker, 'to-server', (frame) => {
      this.#request(frame);
    });
    this.#pump(this.#server, 'to-worker', (frame) => {
      this.#reply(this.#rewriter?.rewrite(frame) ?? frame);
    });
  }

  /** Whether bytes were dropped, leaving the two ends out of sync. */
  get outOfStep(): boolean {
    return this.#outOfStep;
  }

  /**
   * Closes the server side without notifying the worker.
   * @returns whether it was open
   */
  halve(): boolean {
    if (this.#halved || this.#server.destroyed) return false;
    this.#halved = true;
    this.#server.destroy();
    return true;
  }

  /** Whether only the worker side is open. */
  get isHalf(): boolean {
    return this.#halved && !this.#worker.destroyed;
  }

  /** The local address of the upstream connection. */
  get upstreamAddress(): string | undefined {
    const { localAddress: host, localPort: port } = this.#server;
    return host === undefined || port === undefined ? undefined : displayEndpoint({ host, port });
  }

  onUpstreamOpen(listener: (address: string) => void): void {
    this.#server.once('connect', () => {
      if (this.upstreamAddress !== undefined) listener(this.upstreamAddress);
    });
  }

  /** Calls `listener` once both sides are closed. */
  onClosed(listener: () => void): void {
    let open = 2;
    for (const side of [this.#worker, this.#server]) {
      side.once('close', () => {
        open -= 1;
        if (open === 0) listener();
      });
    }
  }

  destroy(): void {
    this.#worker.destroy();
    this.#server.destroy();
  }

  #pump(source: Socket, direction: Direction, take: (frame: Buffer) => void): void {
    const splitter = this.#options.framing.splitter();
    source.on('data', (chunk: Buffer) => {
      const frames = splitter.push(chunk);
      this.#faults.received(direction, chunk.length, frames.length);
      frames.forEach(take);
    });
    // A killed worker resets its connections. The `close` event that follows handles it.
    source.on('error', () => undefined);
    source.on('close', () => {
      void this.#passOnClose(direction);
    });
  }

  /**
   * Propagates a close after any configured delay. During a cut, the peer sees the close only when
   * the cut heals.
   */
  async #passOnClose(direction: Direction): Promise<void> {
    const due = performance.now() + this.#faults.delayMs(direction);
    await this.#order[direction];
    if (direction === 'to-worker') await this.#tap?.serverClosed();
    await waitUntil(due);
    if (this.#halved && direction === 'to-worker') return;
    if (this.#faults.isCut(direction)) {
      this.#outOfStep = true;
      return;
    }
    const target = direction === 'to-server' ? this.#server : this.#worker;
    target.end();
    // A paused socket would never see the peer's EOF.
    target.resume();
  }

  #request(frame: Buffer): void {
    const { framing, requestAction } = this.#options;
    const exchange = this.#faults.isCut('to-server')
      ? undefined
      : this.#faults.request(requestAction(frame));
    if (exchange === undefined) {
      this.#drop('to-server', frame);
      return;
    }
    this.#rewriter?.sent(frame);
    const key = framing.pairKey(frame, 'to-server');
    if (key !== undefined) this.#waiting.set(key, [...(this.#waiting.get(key) ?? []), exchange]);
    this.#forward('to-server', frame, () => {
      exchange.requestBytesForwarded = frame.length;
    });
  }

  #reply(frame: Buffer): void {
    const { framing } = this.#options;
    const key = framing.pairKey(frame, 'to-worker');
    const exchange = key === undefined ? undefined : this.#waiting.get(key)?.shift();
    const elsewhere = framing.sendsElsewhere?.(frame) === true;
    const passes = elsewhere
      ? this.#faults.sentElsewhere(exchange)
      : this.#faults.reply(frame.length, exchange);
    if (!passes && framing.inOrder) this.#mute = true;
    if (passes && !this.#mute && !this.#faults.isCut('to-worker'))
      this.#forward('to-worker', frame);
    else this.#drop('to-worker', frame);
  }

  #drop(direction: Direction, frame: Buffer): void {
    this.#outOfStep = true;
    this.#faults.dropped(direction, frame.length);
  }

  /** Forwards the frames of one direction in arrival order, each after its own delay. */
  #forward(direction: Direction, frame: Buffer, sent?: () => void): void {
    const delayMs = this.#faults.delayMs(direction);
    const due = performance.now() + delayMs;
    this.#order[direction] = this.#order[direction].then(async () => {
      await waitUntil(due);
      if (this.#tap !== undefined) {
        await (direction === 'to-server'
          ? this.#tap.fromClient(frame)
          : this.#tap.fromServer(frame));
      } else if (this.#write(direction, frame)) sent?.();
    });
  }

  /** @returns whether that side of the connection was still open */
  #write(direction: Direction, bytes: Buffer): boolean {
    const target = direction === 'to-server' ? this.#server : this.#worker;
    if (!target.writable) {
      this.#faults.dropped(direction, bytes.length);
      return false;
    }
    target.write(bytes);
    this.#faults.forwarded(direction, bytes.length);
    return true;
  }
}

/** @param due a `performance.now()` time */
async function waitUntil(due: number): Promise<void> {
  const leftMs = due - performance.now();
  if (leftMs > 0) await sleep(leftMs);
}
