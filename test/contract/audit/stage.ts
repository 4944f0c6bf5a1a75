/** An audit of a real server, and what its judgements say. */
import { expect, test } from 'vitest';
import type { RegisteredCheck } from '../../../src/audit/registry.ts';
import { auditTarget } from '../../../src/audit/run-audit.ts';
import type { Backend } from '../../../src/locks/backend.ts';
import type { AuditReport, Judgement } from '../../../src/domain/audit/audit-report.ts';
import type { Text } from '../../../src/domain/text.ts';
import { fixtures, type FixtureFile } from './fixtures.ts';
import { forever } from '../locks/backend/subject.ts';
import { auditSuite } from '../../../src/systems/registry.ts';

export type AuditLimits = Parameters<typeof auditTarget>[2]['limits'];
export type Judgements = ReadonlyMap<string, Judgement>;

/** What this test file has seen of real servers: `R01 pass`. */
const seen = new Set<string>();

/** Every failure counts, and no unknown is allowed. The adapter is closed. */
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

/** What `statesOf` gives when all are the same. */
export const all = (
  state: Judgement['state'],
  ids: readonly string[],
): Readonly<Record<string, Judgement['state']>> => Object.fromEntries(ids.map((id) => [id, state]));

/** Last in a file of fixtures: what the table claims of it has been seen. Nothing to run alone. */
export function testClaims(file: FixtureFile): void {
  test('every state that audit-fixtures.ts claims of this file was seen', () => {
    const { pass, fail } = fixtures[file];
    const claimed = [
      ...pass.split(' ').map((id) => `${id} pass`),
      ...fail.split(' ').map((id) => `${id} fail`),
    ];
    expect(claimed.filter((one) => !seen.has(one))).toEqual([]);
  });
}
