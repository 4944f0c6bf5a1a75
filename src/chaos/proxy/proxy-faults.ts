/**
 * The drops, cuts, delays and counters of a proxy. They are independent of the transport, so that
 * all proxies apply and count faults in the same way.
 */
import { deferred } from '../../base/domain/deferred.ts';
import type {
  ArmedDrop,
  Direction,
  DirectionCounters,
  RequestAction,
  Dropped,
  DropRule,
} from './proxy.ts';

/** One request and its reply. */
export interface ProxiedExchange {
  /** Set once the request has been written to the server. */
  requestBytesForwarded: number;
  /** Set if the reply must be dropped. */
  readonly drop: Armed | undefined;
}

interface Armed {
  readonly rule: DropRule;
  left: number;
  /** The rule has been disarmed. */
  over: boolean;
  readonly settle: (hit: Dropped | undefined) => void;
}

type Counters = { -readonly [Name in keyof DirectionCounters]: DirectionCounters[Name] };

interface State {
  readonly counters: Record<Direction, Counters>;
  readonly delayMs: Record<Direction, number>;
  readonly armed: Armed[];
  cut: Direction | 'both' | undefined;
}

const directions = ['to-server', 'to-worker'] as const;

export class ProxyFaults {
  readonly #state: State;
  /** Bytes received by this listener alone. */
  readonly listenerBytes: Record<Direction, number> = { 'to-server': 0, 'to-worker': 0 };

  /** @param shared another listener of the same proxy, with the same faults and counters */
  constructor(shared?: ProxyFaults) {
    this.#state = shared === undefined ? initialState() : shared.#state;
  }

  arm(rule: DropRule): ArmedDrop {
    const { promise: hit, resolve: settle } = deferred<Dropped | undefined>();
    const armed: Armed = { rule, left: rule.nth, over: false, settle };
    this.#state.armed.push(armed);
    return {
      hit,
      disarm: () => {
        this.#disarm(armed);
      },
    };
  }

  cut(direction: Direction | 'both'): void {
    this.#state.cut = direction;
  }

  delay(direction: Direction, delayMs: number): void {
    this.#state.delayMs[direction] = delayMs;
  }

  delayMs(direction: Direction): number {
    return this.#state.delayMs[direction];
  }

  heal(): void {
    this.#state.cut = undefined;
    for (const direction of directions) this.#state.delayMs[direction] = 0;
  }

  isCut(direction: Direction): boolean {
    return this.#state.cut === 'both' || this.#state.cut === direction;
  }

  counters(direction: Direction): DirectionCounters {
    return { ...this.#state.counters[direction] };
  }

  received(direction: Direction, bytes: number, frames: number): void {
    this.listenerBytes[direction] += bytes;
    this.#state.counters[direction].bytesIn += bytes;
    this.#state.counters[direction].framesIn += frames;
  }

  forwarded(direction: Direction, bytes: number): void {
    this.#state.counters[direction].bytesForwarded += bytes;
  }

  dropped(direction: Direction, bytes: number): void {
    this.#state.counters[direction].bytesDropped += bytes;
    this.#state.counters[direction].framesDropped += 1;
  }

  /**
   * Applies the drop rules to a request.
   * @returns its exchange, or undefined if the request must be dropped
   */
  request(action: RequestAction | undefined): ProxiedExchange | undefined {
    const hit = this.#match(action);
    if (hit?.rule.what !== 'request') return { requestBytesForwarded: 0, drop: hit };
    hit.settle({
      requestBytesForwarded: 0,
      replyBytesReceived: 0,
      replyBytesForwarded: 0,
    });
    return undefined;
  }

  /**
   * Applies the drop rules to a reply.
   * @returns whether to forward it
   */
  reply(bytes: number, exchange: ProxiedExchange | undefined): boolean {
    if (exchange?.drop === undefined) return true;
    exchange.drop.settle({
      requestBytesForwarded: exchange.requestBytesForwarded,
      replyBytesReceived: bytes,
      replyBytesForwarded: 0,
    });
    return false;
  }

  /** Handles a redirect. The request was not executed, so a rule that matched it is rearmed. */
  sentElsewhere(exchange: ProxiedExchange | undefined): boolean {
    const armed = exchange?.drop;
    if (armed === undefined || armed.over) return true;
    armed.left = 1;
    this.#state.armed.unshift(armed);
    return true;
  }

  /** Ends the cut and disarms all rules. */
  close(): void {
    this.#state.cut = undefined;
    for (const armed of [...this.#state.armed]) this.#disarm(armed);
  }

  /** Removes and returns the first armed rule for which this request is the nth match. */
  #match(action: RequestAction | undefined): Armed | undefined {
    for (const armed of this.#state.armed) {
      const wanted = armed.rule.action;
      if (action === undefined || (wanted !== undefined && wanted !== action)) continue;
      armed.left -= 1;
      if (armed.left > 0) continue;
      this.#state.armed.splice(this.#state.armed.indexOf(armed), 1);
      return armed;
    }
    return undefined;
  }

  #disarm(armed: Armed): void {
    const at = this.#state.armed.indexOf(armed);
    if (at !== -1) this.#state.armed.splice(at, 1);
    armed.over = true;
    armed.settle(undefined);
  }
}

function initialState(): State {
  return {
    counters: { 'to-server': noBytes(), 'to-worker': noBytes() },
    delayMs: { 'to-server': 0, 'to-worker': 0 },
    armed: [],
    cut: undefined,
  };
}

function noBytes(): Counters {
  return { bytesIn: 0, bytesForwarded: 0, bytesDropped: 0, framesIn: 0, framesDropped: 0 };
}
