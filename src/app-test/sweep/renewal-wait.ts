/** By default, a test waits out one long lease, to see whether the client renews it. */
import { parseWait } from '../../base/domain/duration.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { Variables } from '../file/templates.ts';
import { planTrials } from '../strategies/registry.ts';
import { waitsOutLongLease } from '../strategies/slow-holder.ts';
import { maxOutwaitedLeaseMs } from '../testbed/timing.ts';

export class RenewalWait {
  /** Undefined once a part of the test has planned that trial. */
  #maxLeaseMs: number | undefined;

  /** @throws {UsageError} the variable is not a duration */
  constructor({ FENCEPOST_MAX_RENEWAL_LEASE: limit = '' }: Variables) {
    this.#maxLeaseMs = limit === '' ? maxOutwaitedLeaseMs.once : parseWait(limit);
  }

  /** Only the first part with a long lease gets the limit. */
  offerTo(baseline: Baseline): Baseline {
    const offered = { ...baseline, maxRenewalLeaseMs: this.#maxLeaseMs };
    if (planTrials(offered.faults, offered).some((plan) => waitsOutLongLease(plan, offered)))
      this.#maxLeaseMs = undefined;
    return offered;
  }
}
