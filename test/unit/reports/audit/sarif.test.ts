import { expect, test } from 'vitest';
import { z } from 'zod';
import { auditSarif } from '../../../../src/reports/audit/sarif.ts';
import { report } from './audit-report.ts';

/** SARIF 2.1.0 requirements for the fields that fencepost writes. */
const text = z.strictObject({ text: z.string().min(1) });
const level = z.enum(['none', 'note', 'warning', 'error']);
const shape = z.strictObject({
  $schema: z.url(),
  version: z.literal('2.1.0'),
  runs: z.tuple([
    z.strictObject({
      tool: z.strictObject({
        driver: z.strictObject({
          name: z.literal('fencepost'),
          version: z.string(),
          informationUri: z.url(),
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
      results: z.array(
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
                  artifactLocation: z.strictObject({ uri: z.string() }),
                }),
                logicalLocations: z.array(z.strictObject({ name: z.string(), kind: z.string() })),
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
      ),
    }),
  ]),
});

test('SARIF marks unknown results open and waived ones suppressed, and lists every rule', () => {
  const [run] = shape.parse(JSON.parse(auditSarif([report], '1.2.3'))).runs;
  const rules = run.tool.driver.rules.map(({ id }) => id);
  for (const { ruleId, ruleIndex } of run.results) expect(rules[ruleIndex]).toBe(ruleId);
  const brief = run.results.map(({ ruleId, kind, level: of }) => [ruleId, kind, of]);
  expect(brief).toEqual([
    ['A1', 'pass', 'none'],
    ['A2', 'open', 'none'],
    ['A3', 'fail', 'warning'],
    ['A4', 'fail', 'note'],
    ['A5', 'notApplicable', 'none'],
    ['A6', 'open', 'none'],
    ['A7', 'fail', 'error'],
  ]);
  const waived = run.results.find(({ ruleId }) => ruleId === 'A7');
  expect(waived?.suppressions).toEqual([
    { kind: 'external', status: 'accepted', justification: 'storage, until 2027-01-31: OPS-88' },
  ]);
});
