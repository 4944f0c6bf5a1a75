/** Schema and parser of `fencepost.checklist.yaml`. */
import { z } from 'zod';
import type { CheckDescription } from '../../locks/model/audit/audit-report.ts';
import type { Answer, Checklist, PointSources, GatedService } from '../model/checklist.ts';
import { dayStartMs, normalDay } from '../../base/domain/day.ts';
import {
  checkShape,
  durationShape,
  reject,
  unknownWord,
} from '../../base/platform/files/shapes.ts';
import {
  readYaml,
  throwProblems,
  type FileKind,
  type FileProblem,
} from '../../base/platform/files/yaml-source.ts';
import { mapShape, wordShape } from './shapes.ts';
import { errorMessage } from '../../base/domain/errors.ts';
import { targetUrl } from '../../base/domain/target.ts';
import { parseStoredTarget, targetKinds } from '../../systems/registry.ts';
import { pointIds } from '../../locks/model/audit/point-ids.ts';
import { existsSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { CodeScope } from '../../base/domain/provenance.ts';
import { jsonSchemaOf } from '../../base/platform/files/json-schema.ts';

const checklistFile: FileKind = {
  code: 'bad-checklist',
  consequence: 'the checklist was not evaluated',
};
const usualMaxAgeMs = 7 * 86_400_000;

const dayShape = z
  .string()
  .overwrite(normalDay)
  .refine((day) => dayStartMs(day) !== undefined, {
    error: 'write a date as 2027-01-31',
  });

const answerShape = z.strictObject({
  who: z.string().min(2).max(200),
  when: dayShape,
  expires: dayShape,
  text: z.string().min(3).max(5000),
  link: z.url().optional(),
  satisfied: z.boolean().default(true),
  // Stored checklists have this key.
  acceptsRisks: z.boolean().optional().meta({ deprecated: true }),
});

interface PointEntry {
  readonly checks?: readonly string[] | undefined;
  readonly scenarios?: readonly string[] | undefined;
  readonly maxAge?: number | undefined;
  readonly answer?: Answer | undefined;
}

function pointShape(checks: readonly CheckDescription[], nowMs: number): z.ZodType<PointEntry> {
  const ids = checks.map(({ id }) => id);
  const answer = answerShape.superRefine(
    ({ when, expires }, context) => {
      if ((dayStartMs(when) ?? 0) > nowMs)
        reject(
          context,
          { message: `"${when}" is in the future`, hint: 'use the date of the sign-off' },
          ['when'],
        );
      const message = `the expiry date "${expires}" is not after the signing date "${when}"`;
      if (expires <= when) reject(context, { message }, ['expires']);
    },
    { when: ({ issues }) => issues.length === 0 },
  );
  return z.strictObject({
    checks: z.array(wordShape(ids, 'unknown check')).max(100).optional(),
    scenarios: z.array(z.string().min(1)).max(100).optional(),
    maxAge: durationShape.optional(),
    answer: answer.optional(),
  });
}

function pointsShape(
  point: z.ZodType<PointEntry>,
): z.ZodType<Record<string, PointEntry | undefined>> {
  return mapShape(
    pointIds.map((id) => [id, point]),
    'unknown checklist question',
  );
}

const fileShape = z.strictObject({
  version: z.literal(1),
  service: z.string().min(1).max(200),
  lock: z
    .strictObject({ system: z.string().toLowerCase(), target: z.string().optional() })
    .optional(),
  code: z
    .strictObject({
      include: z.array(z.string().min(1)).min(1).optional(),
      exclude: z.array(z.string().min(1)).optional(),
    })
    .optional(),
  maxAge: durationShape.optional(),
  points: z.record(z.string(), z.unknown()),
});

/**
 * Parses and validates a checklist.
 * @param checks the checks that it may refer to
 * @param nowMs the current time since the epoch
 * @throws {InputFileError} with every error found, each with line and column
 */
export function parseChecklist(
  text: string,
  file: string,
  checks: readonly CheckDescription[],
  nowMs: number,
): Checklist {
  const source = readYaml(text, file, checklistFile);
  const problems: FileProblem[] = [];
  const parsed = checkShape(fileShape, source.value, [], problems);
  const entries = checkShape(
    pointsShape(pointShape(checks, nowMs)),
    parsed?.points ?? {},
    ['points'],
    problems,
  );
  const points = new Map(
    pointIds.map((id) => [id, toSources(entries?.[id] ?? {}, parsed?.maxAge)]),
  );
  const lock = lockServiceOf(parsed, problems);
  const code = codeScopeOf(parsed, file, problems);
  throwProblems(problems, source, checklistFile);
  return { file, lock, code, service: parsed?.service ?? '', points };
}

/** A mistyped path would keep old results current, so each must exist. */
function codeScopeOf(
  parsed: z.output<typeof fileShape> | undefined,
  file: string,
  problems: FileProblem[],
): CodeScope | undefined {
  if (parsed?.code === undefined) return undefined;
  const folder = realpathSync(dirname(file));
  const include = (parsed.code.include ?? []).flatMap((path, at) => {
    if (existsSync(resolve(folder, path))) return realpathSync(resolve(folder, path));
    problems.push({
      path: ['code', 'include', at],
      message: `"${path}" does not exist`,
      hint: 'name a file or a folder, relative to the checklist',
    });
    return [];
  });
  return { include, exclude: (parsed.code.exclude ?? []).map((glob) => resolve(folder, glob)) };
}

function lockServiceOf(
  parsed: z.output<typeof fileShape> | undefined,
  problems: FileProblem[],
): GatedService | undefined {
  if (parsed?.lock === undefined) return undefined;
  const { system, target } = parsed.lock;
  if (!targetKinds().includes(system))
    problems.push({
      path: ['lock', 'system'],
      ...unknownWord(system, targetKinds(), 'unknown lock system'),
    });
  try {
    return {
      system,
      target: target === undefined ? undefined : targetUrl(parseStoredTarget(target), ''),
    };
  } catch (error) {
    problems.push({ path: ['lock', 'target'], message: errorMessage(error) });
    return undefined;
  }
}

function toSources(point: PointEntry, maxAgeMs = usualMaxAgeMs): PointSources {
  const { checks = [], scenarios = [], maxAge = maxAgeMs, answer } = point;
  return { checks, scenarios, maxAgeMs: maxAge, answer };
}

export function checklistJsonSchema(): object {
  const shape = fileShape.extend({
    lock: fileShape.shape.lock
      .unwrap()
      .extend({ system: z.enum(targetKinds()) })
      .optional(),
    points: pointsShape(pointShape([], 0).meta({ id: 'point' })),
  });
  return jsonSchemaOf('fencepost checklist', shape);
}
