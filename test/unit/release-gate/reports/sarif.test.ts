import { expect, test } from 'vitest';
import { z } from 'zod';
import { auditSarif } from '../../../../src/release-gate/reports/sarif.ts';
import { report } from './audit-report.ts';

/** SARIF 2.1.0 requirements for the fields that fencepost writes. */
const text = z.strictObject({ text: z.string().min(1) });
const level = z.enum(['none', 'note', 'warning', 'error']);
const results = z.array(
  z
    .strictObject({
      ruleId: z.string(),
      ruleIndex: z.int().nonnegative(),
      kind: z.enum(['pass', 'open', 'fail', 'notApplicable']),
      level,
      message: text,
      locations: z.array(
        z.strictObject({
          physicalLocation: z.strictObject({
            artifactLocation: z.strictObject({ uri: z.string().regex(/^[\w.]+$/) }),
            region: z.strictObject({ startLine: z.literal(1) }),
          }),
          logicalLocations: z.array(
            z.strictObject({ name: z.string(), fullyQualifiedName: z.string(), kind: z.string() }),
          ),
        }),
      ),
      partialFingerprints: z.record(z.string(), z.string()),
      suppressions: z
        .array(
          z.strictObject({
            kind: z.literal('external'),
            status: z.literal('accepted'),
            justification: z.string(),
          }),
        )
        .optional(),
      properties: z.record(z.string(), z.unknown()),
    })
    // "If kind has any value other than fail, level SHALL be none."
    .refine((one) => (one.kind === 'fail') === (one.level !== 'none')),
);
const shape = z.strictObject({
  $schema: z.url(),
  version: z.literal('2.1.0'),
  runs: z.tuple([
    z.strictObject({
      tool: z.strictObject({
        driver: z.strictObject({
          name: z.literal('fencepost'),
          version: z.string(),
          rules: z.array(
            z.strictObject({
              id: z.string(),
              name: z.string(),
              shortDescription: text,
              fullDescription: text,
              help: text,
              defaultConfiguration: z.strictObject({ level }),
              properties: z.record(z.string(), z.unknown()),
            }),
          ),
        }),
      }),
      invocations: z.array(
        z.strictObject({ executionSuccessful: z.boolean(), endTimeUtc: z.iso.datetime() }),
      ),
      results,
      properties: z.strictObject({ target: z.string(), otherResults: results }),
    }),
  ]),
});

test('SARIF has results only for failed and unknown checks, at a relative path', () => {
  const [run] = shape.parse(JSON.parse(auditSarif([report], '1.2.3'))).runs;
  const rules = run.tool.driver.rules.map(({ id }) => id);
  for (const { ruleId, ruleIndex } of run.results) expect(rules[ruleIndex]).toBe(ruleId);
  const brief = run.results.map(({ ruleId, kind, level: of }) => [ruleId, kind, of]);
  expect(brief).toEqual([
    ['A2', 'open', 'none'],
    ['A3', 'fail', 'warning'],
    ['A4', 'fail', 'note'],
    ['A6', 'open', 'none'],
  ]);
  const { otherResults } = run.properties;
  expect(otherResults.map(({ ruleId }) => ruleId)).toEqual(['A1', 'A5', 'A7']);
  const waived = otherResults.find(({ ruleId }) => ruleId === 'A7');
  expect(waived?.suppressions).toEqual([
    { kind: 'external', status: 'accepted', justification: 'storage, until 2027-01-31: OPS-88' },
  ]);
});

test('each target has its own category', () => {
  const reports = ['redis://a:1', 'redis://b:1'].map((target) => ({ ...report, target }));
  expect(JSON.parse(auditSarif(reports, '1.2.3'))).toMatchObject({
    runs: reports.map(({ target }) => ({ automationDetails: { id: `fencepost/${target}/` } })),
  });
});
