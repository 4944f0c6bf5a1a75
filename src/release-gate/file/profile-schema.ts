/** Schema and parser of a profile: lock purposes and threshold overrides. */
import { z } from 'zod';
import type { CheckDescription } from '../../locks/model/audit/audit-report.ts';
import {
  purposes,
  versionNumber,
  type IssuedFence,
  type LockGroup,
  type AuditProfile,
  type Threshold,
} from '../../locks/model/audit/profile.ts';
import { jsonSchemaOf } from '../../base/platform/files/json-schema.ts';
import {
  checkShape,
  durationShape,
  unknownWord,
  reject,
} from '../../base/platform/files/shapes.ts';
import {
  readYaml,
  throwProblems,
  type FileKind,
  type Path,
  type FileProblem,
} from '../../base/platform/files/yaml-source.ts';
import { combineChecks } from '../audit/registry.ts';
import type { AuditSuite } from '../../locks/audit/suite.ts';

const profileFile: FileKind = { code: 'bad-profile', consequence: 'no server was contacted' };

const groupShape = (sources: readonly IssuedFence[]): z.ZodType<LockGroup> =>
  z
    .strictObject({
      names: z.array(z.string().min(1).max(500)).min(1).max(100),
      purpose: z.enum(purposes),
      fenceSource: z.enum([...sources.map(({ name }) => name), 'sql-column', 'none']),
      checkedBy: z.string().min(1).max(500).optional(),
    })
    .transform(({ checkedBy, ...group }) => ({
      ...group,
      checkedBy,
      fenceIsOptional: sources.find(({ name }) => name === group.fenceSource)?.optional,
    }));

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
  const shape = groupShape(suites.flatMap(({ fenceSource }) => fenceSource ?? []));
  const source = readYaml(text, file, profileFile);
  const problems: FileProblem[] = [];
  const parsed = checkShape(fileShape, source.value, [], problems);
  const groups = (parsed?.locks ?? []).flatMap((value, at) => {
    const group = checkShape(shape, value, ['locks', at], problems);
    return group === undefined ? [] : [group];
  });
  const overrides = readThresholds(parsed?.thresholds ?? {}, combineChecks(suites), problems);
  throwProblems(problems, source, profileFile);
  return { file, leaseMs: parsed?.lease, overrides, groups };
}

function readThresholds(
  given: Readonly<Record<string, Readonly<Record<string, unknown>>>>,
  checks: readonly CheckDescription[],
  problems: FileProblem[],
): ReadonlyMap<Threshold, number> {
  const overrides = new Map<Threshold, number>();
  const movable = checks.filter(({ thresholds = [] }) => thresholds.length > 0);
  for (const [id, values] of Object.entries(given)) {
    const path = ['thresholds', id];
    const check = movable.find((one) => one.id === id);
    if (check === undefined) {
      const known = movable.map((one) => one.id);
      problems.push({
        path,
        atKey: true,
        ...unknownWord(id, known, 'no configurable thresholds exist for'),
      });
    } else readValues(values, check.thresholds ?? [], path, problems, overrides);
  }
  return overrides;
}

function readValues(
  values: Readonly<Record<string, unknown>>,
  known: readonly Threshold[],
  base: Path,
  problems: FileProblem[],
  overrides: Map<Threshold, number>,
): void {
  for (const [name, value] of Object.entries(values)) {
    const path = [...base, name];
    const threshold = known.find((one) => one.name === name);
    if (threshold === undefined) {
      const names = known.map((one) => one.name);
      problems.push({ path, atKey: true, ...unknownWord(name, names, 'unknown threshold') });
      continue;
    }
    const parsed = checkShape(valueShapes[threshold.unit], value, path, problems);
    if (parsed !== undefined) overrides.set(threshold, parsed);
  }
}

export function profileJsonSchema(suites: readonly AuditSuite[]): object {
  const ofCheck = (thresholds: readonly Threshold[]): z.ZodType =>
    z.strictObject(
      Object.fromEntries(thresholds.map(({ name, unit }) => [name, valueShapes[unit].optional()])),
    );
  const byCheck = combineChecks(suites).flatMap(({ id, thresholds = [] }) =>
    thresholds.length === 0 ? [] : [[id, ofCheck(thresholds).optional()] as const],
  );
  const group = groupShape(suites.flatMap(({ fenceSource }) => fenceSource ?? []));
  return jsonSchemaOf(
    'fencepost audit profile',
    fileShape.extend({
      thresholds: z.strictObject(Object.fromEntries(byCheck)).optional(),
      locks: z.array(group).optional(),
    }),
  );
}
