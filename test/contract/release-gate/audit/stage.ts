/** Helpers to audit a real server and inspect the results. */
import { expect, test } from 'vitest';
import type { RegisteredCheck } from '../../../../src/release-gate/audit/registry.ts';
import { auditTarget } from '../../../../src/release-gate/audit/run-audit.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import type { AuditReport, Judgement } from '../../../../src/locks/model/audit/audit-report.ts';
import type { Text } from '../../../../src/base/domain/text.ts';
import { findCheck } from '../../../helpers/audit-checks.ts';
import { fixtures, type FixtureFile } from './fixtures.ts';
import { forever } from '../../locks/backend/subject.ts';
import { auditSuite } from '../../../../src/systems/registry.ts';

export type AuditLimits = Parameters<typeof auditTarget>[2]['limits'];
export type Judgements = ReadonlyMap<string, Judgement>;

/** Values by check ID and threshold name. */
export type ThresholdValues = Readonly<Record<string, Readonly<Record<string, number>>>>;

export function withThresholds(limits: AuditLimits, values: ThresholdValues): AuditLimits {
  const overrides = Object.entries(values).flatMap(([id, own]) =>
    (findCheck(id).thresholds ?? []).map((one) => [one, own[one.name] ?? one.value] as const),
  );
  return { ...limits, overrides: new Map(overrides) };
}

/** Check states observed in this test file, such as `R01 pass`. */
const seen = new Set<string>();

/** Runs an audit that allows no failed or unknown check, then closes the adapter. */
export async function auditOf(
  opening: Promise<Backend>,
  checks: readonly RegisteredCheck[],
  limits: AuditLimits,
  application?: Text,
): Promise<AuditReport> {
  const backend = await opening;
  try {
    const report = await auditTarget(
      await auditSuite(backend.kind),
      backend,
      {
        checks,
        failOn: 'low',
        allowUnknown: new Set<string>(),
        limits,
        // A busy machine must not cut the sample short.
        sampleMs: 60_000,
        ...(application === undefined ? {} : { application }),
      },
      forever,
    );
    for (const { id, judgement } of report.results) seen.add(`${id} ${judgement.state}`);
    return report;
  } finally {
    await backend.close();
  }
}

export function judgementsOf({ results }: AuditReport): Judgements {
  return new Map(results.map(({ id, judgement }) => [id, judgement]));
}

export const statesOf = (
  found: Judgements,
  ids: readonly string[],
): Readonly<Record<string, Judgement['state'] | undefined>> =>
  Object.fromEntries(ids.map((id) => [id, found.get(id)?.state]));

/** Returns the expected `statesOf` result when all checks have the same state. */
export const all = (
  state: Judgement['state'],
  ids: readonly string[],
): Readonly<Record<string, Judgement['state']>> => Object.fromEntries(ids.map((id) => [id, state]));

/** Verifies the file's row in `fixtures`. Call it last: it depends on the preceding tests. */
export function testClaims(file: FixtureFile): void {
  test('observed every state that fixtures.ts lists for this file', () => {
    const { pass, fail } = fixtures[file];
    const claimed = [
      ...pass.split(' ').map((id) => `${id} pass`),
      ...fail.split(' ').map((id) => `${id} fail`),
    ];
    expect(claimed.filter((one) => !seen.has(one))).toEqual([]);
  });
}
