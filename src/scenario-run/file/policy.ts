/**
 * The `policy` section declares how a team uses the lock. Each key becomes an invariant on the
 * workers' behavior.
 */
import { z } from 'zod';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import { spanMs } from '../../base/domain/span.ts';
import { spanShape, waitShape } from '../../base/platform/files/shapes.ts';
import type { InitMessage } from '../workers/worker-protocol.ts';

export const policyShape = z.strictObject({
  /**
   * If the lock service is unreachable: refuse the work, or rely on the resource's checks alone.
   */
  onServiceDown: z.enum(['refuse', 'degrade']).optional(),
  /** The behavior when another client holds the lock. */
  onBusy: z.enum(['skip', 'queue', 'retry']).optional(),
  /** Longest wait of one acquire. */
  wait: spanShape.optional(),
  /**
   * The time limit from the first attempt (each attempt, with `skip`) to the last step. Work must
   * not start with less than `workP99` remaining.
   */
  callerDeadline: spanShape.optional(),
  maxWaiters: z.int().nonnegative().optional(),
  /** The maximum number of acquires that start within 100 ms after a release. */
  maxHerd: z.int().positive().optional(),
  /** The limit on the 99th percentile of hold times. */
  workP99: waitShape.optional(),
});

/** The invariant's name. Its levels are the policy keys. */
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

/** Returns the declared deadline for the workers' init message. */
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
