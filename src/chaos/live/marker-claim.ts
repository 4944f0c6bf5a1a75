/** Takes the run marker for `heal` or the watchdog, which begin while the cluster may be down. */
import { setTimeout as delay } from 'node:timers/promises';
import { expectedError } from '../../base/domain/errors.ts';
import type { OwnerToken } from '../../locks/model/holder.ts';
import type { Target } from '../../base/domain/target.ts';
import type { ChaosSystems } from '../protocol/systems.ts';
import {
  inUse,
  markerLeaseMs,
  removeMarker,
  renewEveryMs,
  takeMarker,
  type HeldMarker,
} from './run-marker.ts';

export interface Claimant {
  /** The longest wait for a failover or a restart. */
  readonly recoveryMs: number;
  /** The owner of the marker of a run that is known to have ended. */
  readonly deadOwner?: OwnerToken | undefined;
  /** The watchdog follows its run at once, so the marker is still its own while it cannot be read. */
  readonly isHeir?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onNote?: ((note: string) => void) | undefined;
}

const healerId = 'heal';
const pollIntervalMs = 250;
const marginMs = 2000;

export class MarkerClaim {
  readonly #systems: ChaosSystems;
  readonly #target: Target;
  readonly #claimant: Claimant;
  #held: HeldMarker | undefined;
  #taking: Promise<boolean> | undefined;
  #wasUnreadable = false;

  constructor(systems: ChaosSystems, target: Target, claimant: Claimant) {
    this.#systems = systems;
    this.#target = target;
    this.#claimant = claimant;
  }

  /**
   * Waits for the marker of a killed run to expire, and for another `heal` to finish.
   * @returns false if it cannot be read or written @throws {TargetError} `target-in-use`
   */
  readonly take = (): Promise<boolean> => {
    if (this.#held?.isTaken === false) return Promise.resolve(true);
    this.#taking ??= this.#take().finally(() => (this.#taking = undefined));
    return this.#taking;
  };

  async release(): Promise<void> {
    await this.#held?.release();
    this.#held = undefined;
  }

  async #take(): Promise<boolean> {
    const { isHeir = false, signal, onNote } = this.#claimant;
    const sinceMs = performance.now();
    await this.release();
    let holder: OwnerToken | undefined;
    for (;;) {
      await this.#removeDeadMarker();
      const attempt = await takeMarker(this.#systems, this.#target, healerId, undefined, true);
      if (attempt.kind === 'unreadable') {
        this.#wasUnreadable = true;
        return isHeir;
      }
      if (attempt.kind === 'busy') {
        if (holder === undefined && attempt.holder !== undefined)
          onNote?.(`waiting to see whether run ${attempt.holder} is still active`);
        // A marker that is released just after the attempt shows no holder.
        holder = attempt.holder ?? holder;
        if (performance.now() - sinceMs > this.#patienceMs(holder))
          throw inUse(this.#target, holder);
        await delay(pollIntervalMs, undefined, { signal });
      } else if (this.#wasUnreadable && !isHeir) {
        // A long outage outlasts the marker of a live run, which takes it again at its next renewal.
        this.#wasUnreadable = false;
        await attempt.marker.release();
        await delay(renewEveryMs + marginMs, undefined, { signal });
      } else {
        this.#held = attempt.marker;
        return true;
      }
    }
  }

  async #removeDeadMarker(): Promise<void> {
    const { deadOwner } = this.#claimant;
    if (deadOwner === undefined) return;
    await removeMarker(this.#systems, this.#target, deadOwner).catch(expectedError);
  }

  /** etcd gives every lease its full time again when it elects a leader. */
  #patienceMs(holder: OwnerToken | undefined): number {
    const expiryMs = 2 * markerLeaseMs + marginMs;
    // Another healer may wait for a command, for a failover, and then for the replicas.
    const isHealer = holder?.startsWith(`${healerId} `) === true;
    return isHealer ? expiryMs + 3 * this.#claimant.recoveryMs : expiryMs;
  }
}
