/**
 * A scenario as it can be asked of a protocol that lets several hold the lock at once: who is alone
 * is only reported, and what counts is whether the business was kept.
 */
import { UsageError } from '../../domain/errors.ts';
import type { InvariantSpec, Scenario, Step } from '../../domain/run/scenario.ts';
import { policyInvariant } from './policy.ts';

/** Who is alone, and how the others wait. */
const exclusion = ({ name, level }: InvariantSpec): boolean =>
  name === 'mutual-exclusion' || (name === policyInvariant && level !== 'onServiceDown');

/** @throws {UsageError} `protocol-target` when its steps need somebody to be kept out */
export function withoutExclusion(scenario: Scenario): Scenario {
  const why = needsLock(scenario);
  if (why !== undefined) {
    throw new UsageError(`scenario ${scenario.name} needs a lock: ${why}`, {
      code: 'protocol-target',
      hint: 'run it on a column that has one',
      definite: true,
    });
  }
  return {
    ...scenario,
    invariants: scenario.invariants.filter((spec) => !exclusion(spec)),
    reportOnly: [...scenario.invariants.filter(exclusion), ...scenario.reportOnly],
  };
}

function needsLock({ protocol, worker, invariants, steps }: Scenario): string | undefined {
  if (protocol !== 'fenced' && protocol !== 'none') return `it is about ${protocol}`;
  if (worker !== undefined) return 'its worker is a program with a lock of its own';
  if (invariants.every(exclusion)) return 'it asks for nothing else';
  if (invariants.some(({ level }) => level === 'callerDeadline')) return 'it is about a long wait';
  const step = steps.find(isKeptOut);
  return step === undefined ? undefined : `line ${step.line} wants somebody kept out`;
}

function isKeptOut(step: Step): boolean {
  if (step.kind !== 'acquire') return false;
  const refused = step.expect?.outcome === 'fail' || step.expect?.code === 'busy';
  return refused || step.later === true || step.lock !== undefined;
}
