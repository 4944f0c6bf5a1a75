/**
 * `policy` in a scenario file: what a team declares about its use of the lock. Each word becomes an
 * invariant of its own, which the judge holds against what the workers did.
 */
import { z } from 'zod';
import type { InvariantSpec, Scenario } from '../../domain/run/scenario.ts';
import { spanMs } from '../../domain/run/span.ts';
import { spanShape, waitShape } from '../../platform/files/shapes.ts';
import type { InitMessage } from '../workers/worker-protocol.ts';

export const policyShape = z.strictObject({
  /** While the lock service cannot be reached: do nothing, or go on guarded by the resource alone. */
  onServiceDown: z.enum(['refuse', 'degrade']).optional(),
  /** While somebody else holds it. */
  onBusy: z.enum(['skip', 'queue', 'retry']).optional(),
  /** Longest wait of one acquire. */
  wait: spanShape.optional(),
  /**
   * From the first try (with `skip` each is one) to the last step; with `workP99` nobody begins with
   * less than that left.
   */
  callerDeadline: spanShape.optional(),
  maxWaiters: z.int().nonnegative().optional(),
  /** Most acquires that are begun within 100 ms after a release. */
  maxHerd: z.int().positive().optional(),
  /** How long 99 of 100 holds take at most. */
  workP99: waitShape.optional(),
});

/** Name of the invariant; its levels are the words of a policy. */
export const policyInvariant = 'policy';

export function policySpecs(policy: z.output<typeof policyShape> = {}): readonly InvariantSpec[] {
  const { onServiceDown, onBusy, wait, callerDeadline, maxWaiters, maxHerd, workP99 } = policy;
  const work = {
    ...(workP99 === undefined ? {} : { workMs: workP99 }),
    ...(onBusy === 'skip' ? { onBusy } : {}),
  };
  const specs: readonly (Omit<InvariantSpec, 'name'> | undefined)[] = [
    onServiceDown && { level: 'onServiceDown', options: { value: onServiceDown } },
    onBusy && { level: 'onBusy', options: { value: onBusy } },
    wait && { level: 'wait', within: wait, options: {} },
    callerDeadline && { level: 'callerDeadline', within: callerDeadline, options: work },
    maxWaiters === undefined ? undefined : { level: 'maxWaiters', options: { value: maxWaiters } },
    maxHerd === undefined ? undefined : { level: 'maxHerd', options: { value: maxHerd } },
    workP99 === undefined
      ? undefined
      : { level: 'workP99', within: { leaseFactor: 0, addMs: workP99 }, options: {} },
  ];
  return specs.flatMap((spec) => (spec === undefined ? [] : [{ name: policyInvariant, ...spec }]));
}

/** The declared deadline as workers are told it, so that they can keep it. */
export function callerOf({ invariants, lock }: Scenario): Pick<InitMessage, 'caller'> {
  const declared = invariants.find(
    ({ name, level }) => name === policyInvariant && level === 'callerDeadline',
  );
  if (declared?.within === undefined) return {};
  const { workMs, onBusy } = declared.options;
  return {
    caller: {
      deadlineMs: spanMs(declared.within, lock.leaseMs),
      workMs: Number(workMs ?? 0),
      skips: onBusy === 'skip',
    },
  };
}
