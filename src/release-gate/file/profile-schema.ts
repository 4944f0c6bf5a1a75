/** Schema and parser of a profile: lock purposes and threshold overrides. */
import { z } from 'zod';
import type { CheckDescription } from '../../locks/model/audit/audit-report.ts';
import {
  purposes,
  versionNumber,
  type LockGroup,
  type AuditProfile,
  type Threshold,
} from '../../locks/model/audit/profile.ts';
import { jsonSchemaOf } from '../../base/platform/files/json-schema.ts';
import { checkShape, durationShape, reject } from '../../base/platform/files/shapes.ts';
import {
  readYaml,
  throwProblems,
  type FileKind,
  type FileProblem,
} from '../../base/platform/files/yaml-source.ts';
import { mapShape } from './shapes.ts';
import { combineChecks } from '../audit/registry.ts';
import type { AuditSuite } from '../../locks/audit/suite.ts';

const profileFile: FileKind = { code: 'bad-profile', consequence: 'no server was contacted' };

function groupsShape(suites: readonly AuditSuite[]): z.ZodType<readonly LockGroup[]> {
  const sources = suites.flatMap(({ fenceSource }) => fenceSource ?? []);
  const group = z
    .strictObject({
      names: z.array(z.string().min(1).max(500)).min(1).max(100),
      purpose: z.enum(purposes),
      fenceSource: z.enum([...sources.map(({ name }) => name), 'sql-column', 'none']),
      checkedBy: z.string().min(1).max(500).optional(),
    })
    .transform(({ checkedBy, ...rest }) => ({
      ...rest,
      checkedBy,
      fenceIsOptional: sources.find(({ name }) => name === rest.fenceSource)?.optional,
    }));
  return z.array(group);
}

const fileShape = z.strictObject({
  version: z.literal(1),
  lease: durationShape.optional(),
  thresholds: z.record(z.string(), z.record(z.string(), z.unknown())).optional(),
  locks: z.array(z.unknown()).max(500).optional(),
});

/** A percentage such as `85%`, or a fraction. */
const shareShape = z.union([z.string(), z.number()]).transform((value, context) => {
  const percent = /^(\d{1,3}(?:\.\d+)?)\s?%$/.exec(String(value))?.[1];
  const share = percent === undefined ? Number(value) : Number(percent) / 100;
  if (share > 0 && share <= 1) return share;
  const hint = 'write 85%, or 0.85';
  return reject(context, { message: `"${value}" is not a valid percentage`, hint });
});

const versionShape = z.union([z.string(), z.number()]).transform((value, context) => {
  const number = versionNumber(String(value));
  if (!Number.isNaN(number)) return number;
  const hint = "write '7.2', in quotes";
  return reject(context, { message: `"${value}" is not a version number`, hint });
});

const valueShapes: Readonly<Record<Threshold['unit'], z.ZodType<number>>> = {
  duration: durationShape,
  share: shareShape,
  count: z.number().positive(),
  version: versionShape,
};

/**
 * Parses and validates the text of a profile.
 * @param suites define the valid thresholds and fence sources
 * @throws {InputFileError} with every error found, each with line and column
 */
export function parseProfile(
  text: string,
  file: string,
  suites: readonly AuditSuite[],
): AuditProfile {
  const checks = combineChecks(suites);
  const source = readYaml(text, file, profileFile);
  const problems: FileProblem[] = [];
  const {
    lease,
    locks = [],
    thresholds = {},
  } = checkShape(fileShape, source.value, [], problems) ?? {};
  const groups = checkShape(groupsShape(suites), locks, ['locks'], problems) ?? [];
  const values = checkShape(thresholdsShape(checks), thresholds, ['thresholds'], problems);
  throwProblems(problems, source, profileFile);
  const overrides = checks.flatMap((check) =>
    (check.thresholds ?? []).flatMap((threshold) => {
      const value = values?.[check.id]?.[threshold.name];
      return value === undefined ? [] : [[threshold, value] as const];
    }),
  );
  return { file, leaseMs: lease, overrides: new Map(overrides), groups };
}

type Values<Value> = Readonly<Record<string, Value | undefined>>;

/** By the ID of a check, and then by the name of its threshold. */
function thresholdsShape(checks: readonly CheckDescription[]): z.ZodType<Values<Values<number>>> {
  const byCheck = checks.flatMap(({ id, thresholds = [] }) => {
    const byName = thresholds.map(({ name, unit }) => [name, valueShapes[unit]] as const);
    return byName.length === 0 ? [] : [[id, mapShape(byName, 'unknown threshold')] as const];
  });
  return mapShape(byCheck, 'no configurable thresholds exist for');
}

export function profileJsonSchema(suites: readonly AuditSuite[]): object {
  const shape = fileShape.extend({
    thresholds: thresholdsShape(combineChecks(suites)).optional(),
    locks: groupsShape(suites).optional(),
  });
  return jsonSchemaOf('fencepost audit profile', shape);
}
