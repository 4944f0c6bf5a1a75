/**
 * Measures scheduler lag from this process's event loop and from the heartbeats of workers that no
 * fault silences. A verdict is unreliable if the machine stalls for much of a lease.
 */
import { EventLoopLag } from '../../base/platform/event-loop-lag.ts';
import type { Actor } from '../workers/actor.ts';

export interface SilentTime {
  readonly worker: string;
  readonly fromNs: bigint;
  readonly toNs: bigint;
}

const gapsKept = 50;

export class LagMeter {
  readonly #eventLoop = new EventLoopLag();
  readonly #heartbeatEveryMs: number;
  readonly #gaps: SilentTime[] = [];

  constructor(actors: Iterable<Actor>, heartbeatEveryMs: number) {
    this.#heartbeatEveryMs = heartbeatEveryMs;
    for (const actor of actors) this.#listen(actor);
  }

  /** The longest delay in ms; gaps that overlap a silencing fault do not count. */
  stop(silent: readonly SilentTime[]): number {
    const ownMs = this.#eventLoop.stop();
    const late = this.#gaps
      .filter((gap) => !silent.some((time) => overlaps(gap, time)))
      .map(({ fromNs, toNs }) => Number(toNs - fromNs) / 1e6 - this.#heartbeatEveryMs);
    return Math.round(Math.max(ownMs, ...late));
  }

  /**
   * The largest sum of event loop delays in any `windowMs` period, excluding normal timer jitter.
   */
  totalWithin(windowMs: number): number {
    return this.#eventLoop.totalWithin(windowMs);
  }

  #listen(actor: Actor): void {
    let lastNs: bigint | undefined;
    actor.handle.onMessage(({ message }) => {
      if (message.type !== 'heartbeat') return;
      const atNs = BigInt(message.atNs);
      if (lastNs !== undefined) this.#keep({ worker: actor.id, fromNs: lastNs, toNs: atNs });
      lastNs = atNs;
    });
  }

  /** Keeps the longest gaps only. */
  #keep(gap: SilentTime): void {
    this.#gaps.push(gap);
    if (this.#gaps.length <= 2 * gapsKept) return;
    this.#gaps.sort((a, b) => Number(b.toNs - b.fromNs - (a.toNs - a.fromNs)));
    this.#gaps.length = gapsKept;
  }
}

function overlaps(gap: SilentTime, time: SilentTime): boolean {
  return gap.worker === time.worker && gap.fromNs < time.toNs && gap.toNs > time.fromNs;
}
