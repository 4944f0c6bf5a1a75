/** Which invariants the database alone can decide, and which need the lock service. */
import { resolve } from 'node:path';
import { withoutPassword } from '../../chaos/recovery/resource-url.ts';
import { scriptText } from '../../chaos/store/fingerprint.ts';
import { type Scenario, invariantId } from '../../chaos/model/scenario.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { OpenWork } from './reset.ts';

/** These read only the operations on the lock, which are the same in every order. */
const lockInvariants: readonly string[] = [
  'mutual-exclusion:service',
  'fence-strictly-grows',
  'no-foreign-release',
  'no-foreign-renewal',
  'no-early-expiry',
  'no-false-busy',
  'takeover',
  'progress',
  'hold-count',
  'fairness',
];

/** What a `command` invariant needs to find the database. */
export function workEnv({ url }: OpenWork): Readonly<Record<string, string>> {
  return { FENCEPOST_DATABASE: withoutPassword(url) };
}

export function isDataCheck({ probe }: InvariantSpec): boolean {
  if (probe?.kind !== 'command') return probe !== undefined;
  const texts = probe.run.flatMap((word) => [word, scriptText(resolve(probe.folder, word))]);
  return !/FENCEPOST_(?:TARGET|LOCK|RESOURCE_ADDRESS)/.test(texts.join());
}

/** These relate the statements to the lock, so only a whole execution decides them. */
export function endToEndInvariants({ invariants, reportOnly }: Scenario): readonly string[] {
  return [...invariants, ...reportOnly]
    .filter((spec) => !isDataCheck(spec))
    .filter((spec) => spec.probe !== undefined || !lockInvariants.includes(invariantId(spec)))
    .map(invariantId);
}

export function withInvariants(
  scenario: Scenario,
  keep: (spec: InvariantSpec) => boolean,
): Scenario {
  const { invariants, reportOnly } = scenario;
  return { ...scenario, invariants: invariants.filter(keep), reportOnly: reportOnly.filter(keep) };
}

/** Also checks these invariants after every step. */
export function checkedDuring(scenario: Scenario, names: readonly string[]): Scenario {
  const invariants = scenario.invariants.map((spec): InvariantSpec => {
    const { name, probe } = spec;
    if (probe === undefined || !names.includes(name)) return spec;
    return { ...spec, probe: { ...probe, when: [...probe.when, 'during'] } };
  });
  return { ...scenario, invariants };
}
