/**
 * Adapts a scenario to a protocol that allows several holders. Exclusion invariants become
 * report-only, and the business invariants determine the outcome.
 */
import { UsageError } from '../../base/domain/errors.ts';
import type { Scenario, Step } from '../../chaos/model/scenario.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import { policyInvariant } from './policy.ts';

/** Matches the invariants about mutual exclusion and waiting. */
const exclusion = ({ name, level, probe }: InvariantSpec): boolean =>
  probe === undefined &&
  (name === 'mutual-exclusion' || (name === policyInvariant && level !== 'onServiceDown'));

/** @throws {UsageError} `protocol-target` if the scenario requires mutual exclusion */
export function withoutExclusion(scenario: Scenario): Scenario {
  const why = needsLock(scenario);
  if (why !== undefined) {
    throw new UsageError(
      `scenario ${scenario.name} cannot run with a protocol that takes no lock: ${why}`,
      {
        code: 'protocol-target',
        hint: 'run it on a lock service, for example with --matrix redis',
      },
    );
  }
  return {
    ...scenario,
    invariants: scenario.invariants.filter((spec) => !exclusion(spec)),
    reportOnly: [...scenario.invariants.filter(exclusion), ...scenario.reportOnly],
  };
}

function needsLock({ protocol, worker, invariants, steps }: Scenario): string | undefined {
  if (protocol !== 'fenced' && protocol !== 'none') return `it tests ${protocol}`;
  if (worker !== undefined) return 'its custom worker uses its own lock';
  if (invariants.every(exclusion)) return 'all its invariants concern the lock';
  if (invariants.some(({ level }) => level === 'callerDeadline')) return 'it tests a long wait';
  const step = steps.find(isKeptOut);
  return step === undefined ? undefined : `line ${step.line} expects a worker to be blocked`;
}

function isKeptOut(step: Step): boolean {
  if (step.kind !== 'acquire') return false;
  const refused = step.expect?.outcome === 'fail' || step.expect?.code === 'busy';
  return refused || step.later === true || step.lock !== undefined;
}
