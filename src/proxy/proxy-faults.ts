/**
 * The drops, cuts, delays and counters of a proxy. They are independent of the transport, so that
 * all proxies apply and prove faults in the same way.
 */
import type { Evidence } from '../domain/lock/evidence.ts';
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

interface Cut {
  readonly direction: Direction | 'both';
  readonly before: Readonly<Record<Direction, Counters>>;
  readonly sinceNs: bigint;
}

interface State {
  readonly counters: Record<Direction, Counters>;
  readonly delayMs: Record<Direction, number>;
  readonly armed: Armed[];
  readonly past: Evidence[];
  cut: Cut | undefined;
}

const directions = ['to-server', 'to-worker'] as const;

export class ProxyFaults {
  readonly #name: string;
  readonly #originNs: bigint;
  readonly #state: State;
  /** Bytes received by this listener alone. */
  readonly listenerBytes: Record<Direction, number> = { 'to-server': 0, 'to-worker': 0 };

  /** @param shared another listener of the same proxy, with the same faults and counters */
  constructor(name: string, originNs: bigint, shared?: ProxyFaults) {
    this.#name = name;
    this.#originNs = originNs;
    this.#state = shared === undefined ? initialState() : shared.#state;
  }

  arm(rule: DropRule): ArmedDrop {
    let settle: (hit: Dropped | undefined) => void = () => undefined;
    const hit = new Promise<Dropped | undefined>((resolve) => {
      settle = resolve;
    });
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
    this.#endCut();
    const before = {
      'to-server': { ...this.#state.counters['to-server'] },
      'to-worker': { ...this.#state.counters['to-worker'] },
    };
    this.#state.cut = { direction, before, sinceNs: process.hrtime.bigint() };
  }

  delay(direction: Direction, delayMs: number): void {
    this.#state.delayMs[direction] = delayMs;
    if (delayMs > 0) {
      this.#note(`every frame ${direction} waits ${delayMs} ms`, 'a delay was active', true);
    }
  }

  delayMs(direction: Direction): number {
    return this.#state.delayMs[direction];
  }

  heal(): void {
    this.#endCut();
    for (const direction of directions) this.#state.delayMs[direction] = 0;
  }

  isCut(direction: Direction): boolean {
    return (
      this.#state.cut !== undefined &&
      (this.#state.cut.direction === 'both' || this.#state.cut.direction === direction)
    );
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
    this.#dropped(hit, {
      rule: hit.rule,
      requestBytesForwarded: 0,
      replyBytesReceived: 0,
      replyBytesForwarded: 0,
      atNs: process.hrtime.bigint(),
    });
    return undefined;
  }

  /**
   * Applies the drop rules to a reply.
   * @returns whether to forward it
   */
  reply(bytes: number, exchange: ProxiedExchange | undefined): boolean {
    if (exchange?.drop === undefined) return true;
    this.#dropped(exchange.drop, {
      rule: exchange.drop.rule,
      requestBytesForwarded: exchange.requestBytesForwarded,
      replyBytesReceived: bytes,
      replyBytesForwarded: 0,
      atNs: process.hrtime.bigint(),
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

  /** Evidence of past faults, and of the active cut so far. */
  evidence(): readonly Evidence[] {
    return this.#state.cut === undefined
      ? [...this.#state.past]
      : [...this.#state.past, this.#cutEvidence(this.#state.cut)];
  }

  /** Ends the cut and disarms all rules. */
  close(): void {
    this.#endCut();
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

  #dropped(armed: Armed, hit: Dropped): void {
    const { rule, requestBytesForwarded: request, replyBytesReceived: reply } = hit;
    const what = rule.action ?? 'any';
    if (rule.what === 'request') {
      this.#note(`one ${what} request dropped`, 'the server never received the request', true);
    } else {
      const fact = `one ${what} exchange: ${request} request bytes forwarded, ${reply} reply bytes received, 0 forwarded`;
      this.#note(fact, 'the request arrived and its reply was lost', request > 0 && reply > 0);
    }
    armed.settle(hit);
  }

  #endCut(): void {
    if (this.#state.cut === undefined) return;
    this.#state.past.push(this.#cutEvidence(this.#state.cut));
    this.#state.cut = undefined;
  }

  /**
   * A cut is proven only if it dropped traffic and the open direction lost none. If only replies
   * are cut, requests must have passed. The reverse is not required, because dropped requests get
   * no reply.
   */
  #cutEvidence(cut: Cut): Evidence {
    const since = (direction: Direction): { forwarded: number; dropped: number } => ({
      forwarded:
        this.#state.counters[direction].bytesForwarded - cut.before[direction].bytesForwarded,
      dropped: this.#state.counters[direction].bytesDropped - cut.before[direction].bytesDropped,
    });
    const cutDirections = cut.direction === 'both' ? directions : [cut.direction];
    const openDirections = directions.filter(
      (direction) => !cutDirections.some((other) => other === direction),
    );
    const stopped = cutDirections.every((direction) => since(direction).forwarded === 0);
    const tried = cutDirections.some((direction) => since(direction).dropped > 0);
    const passed = openDirections.every(
      (direction) =>
        since(direction).dropped === 0 &&
        (direction === 'to-worker' || since(direction).forwarded > 0),
    );
    const fact = directions
      .map(
        (direction) =>
          `${direction}: ${since(direction).forwarded} bytes forwarded, ${since(direction).dropped} dropped`,
      )
      .join('; ');
    return {
      source: `proxy ${this.#name}`,
      atNs: cut.sinceNs - this.#originNs,
      fact,
      proves:
        cut.direction === 'both'
          ? 'nothing passed'
          : `nothing passed ${cut.direction}, the other direction was open`,
      holds: stopped && tried && passed,
    };
  }

  #note(fact: string, proves: string, holds: boolean): void {
    const atNs = process.hrtime.bigint() - this.#originNs;
    this.#state.past.push({ source: `proxy ${this.#name}`, atNs, fact, proves, holds });
  }
}

function initialState(): State {
  return {
    counters: { 'to-server': noBytes(), 'to-worker': noBytes() },
    delayMs: { 'to-server': 0, 'to-worker': 0 },
    armed: [],
    past: [],
    cut: undefined,
  };
}

function noBytes(): Counters {
  return { bytesIn: 0, bytesForwarded: 0, bytesDropped: 0, framesIn: 0, framesDropped: 0 };
}
