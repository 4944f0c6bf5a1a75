/** Limits how long a live primary and its replicas stay frozen. A clock thaws them, whichever command is running. */
import { formatDuration } from '../../base/domain/duration.ts';
import { notApplied } from '../../base/domain/errors.ts';
import { longestHoldMs } from '../model/cluster-report.ts';
import type { Member } from '../protocol/cluster-access.ts';
import type { WayBack } from './way-back.ts';

/** The `thaw` commands and the resumed replication must fit within the plan's limit too. */
const holdMs = longestHoldMs - 5000;
/** The wait for a successor ends by itself, with a better explanation, unless a command is slow. */
const lastRequestMs = 2000;

export class FreezeLimits {
  /** For how long a primary may stay frozen without a successor. Undefined if the user waived the trial. */
  provenMs: number | undefined;
  readonly #wayBack: WayBack;

  constructor(wayBack: WayBack) {
    this.#wayBack = wayBack;
  }

  /**
   * What a primary accepts while its replicas are frozen is lost with it.
   * @param silence ends the writes on the primary @throws {FaultNotApplied} if that comes too late
   */
  async withinHold(primary: Member, silence: () => Promise<void>): Promise<void> {
    const { outages } = this.#wayBack;
    const replicas = outages.awaiting('thaw').map(({ member }) => member);
    if (replicas.length === 0) return silence();
    const leftMs = holdMs - outages.longestFrozenMs;
    if (leftMs > 0 && (await this.#thawAfter(leftMs, replicas, silence))) return;
    throw notApplied(
      `${primary.name} was not killed, because other clients could lose over ${formatDuration(longestHoldMs)} of writes`,
      `the primary must be frozen within ${formatDuration(holdMs)} of hold-replication: shorten the steps in between, speed up the "freeze" command, or use --lab`,
    );
  }

  /**
   * A health check may restart a primary that is frozen for longer than the trial has shown.
   * @param replace freezes the primary, and waits for its successor @throws {FaultNotApplied}
   */
  async withinFailover<T>(primary: Member, replace: () => Promise<T>): Promise<T> {
    const { provenMs } = this;
    if (provenMs === undefined) return replace();
    const inTime = await this.#thawAfter(provenMs + lastRequestMs, [primary], replace);
    if (inTime !== undefined) return inTime.value;
    throw notApplied(
      `${primary.name} was thawed, because it had no successor after ${formatDuration(provenMs)}`,
      'check how long the "freeze", "thaw" and "promote" commands take',
    );
  }

  /** The outages stay open, because a `freeze` may still land. @returns undefined unless `work` ended first */
  async #thawAfter<T>(
    afterMs: number,
    members: readonly Member[],
    work: () => Promise<T>,
  ): Promise<{ readonly value: T } | undefined> {
    const thaws: Promise<unknown>[] = [];
    const timer = setTimeout(() => {
      thaws.push(Promise.allSettled(members.map((member) => this.#wayBack.act('thaw', member))));
    }, afterMs);
    try {
      const value = await work();
      return thaws.length === 0 ? { value } : undefined;
    } finally {
      clearTimeout(timer);
      await Promise.all(thaws);
    }
  }
}
