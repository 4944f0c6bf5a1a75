/** Schema and parser of a waiver file. */
import { z } from 'zod';
import type { CheckDescription } from '../../locks/model/audit/audit-report.ts';
import { dayStartMs, normalDay, daysUntil } from '../../base/domain/day.ts';
import type { Waiver } from '../../locks/model/audit/waiver.ts';
import { riskIds } from '../model/checklist.ts';
import { wordShape } from './shapes.ts';
import { jsonSchemaOf } from '../../base/platform/files/json-schema.ts';
import { checkShape, reject } from '../../base/platform/files/shapes.ts';
import {
  readYaml,
  throwProblems,
  type FileKind,
  type FileProblem,
} from '../../base/platform/files/yaml-source.ts';

const waiverFile: FileKind = { code: 'bad-waivers', consequence: 'no server was contacted' };

/** Keeps a waiver from becoming permanent. */
const maxDays = 180;

function fileShape(
  checks: readonly CheckDescription[],
  nowMs: number,
): z.ZodType<{ readonly waivers: readonly Omit<Waiver, 'place'>[] }> {
  const ids = [...checks.map(({ id }) => id), ...riskIds];
  const waiver = z.strictObject({
    id: wordShape(ids, 'unknown check').meta({ enum: ids }),
    scope: z.string().min(1).max(500),
    reason: z.string().min(3).max(2000),
    owner: z.string().min(2).max(200),
    expires: z
      .string()
      .overwrite(normalDay)
      .superRefine((day, context) => {
        const wrong = wrongExpiry(day, nowMs);
        if (wrong !== undefined) reject(context, wrong);
      }),
  });
  return z.strictObject({ version: z.literal(1), waivers: z.array(waiver).max(1000) });
}

/**
 * Parses and validates a waiver file.
 * @param checks the checks that may be waived
 * @param nowMs the current time since the epoch
 * @throws {InputFileError} with every error found, each with line and column
 */
export function parseWaivers(
  text: string,
  file: string,
  checks: readonly CheckDescription[],
  nowMs: number,
): readonly Waiver[] {
  const source = readYaml(text, file, waiverFile);
  const problems: FileProblem[] = [];
  const parsed = checkShape(fileShape(checks, nowMs), source.value, [], problems);
  throwProblems(problems, source, waiverFile);
  return (parsed?.waivers ?? []).map((waiver, at) => ({
    ...waiver,
    place: `${file}:${source.positionOf(['waivers', at]).line}`,
  }));
}

function wrongExpiry(expires: string, nowMs: number): Omit<FileProblem, 'path'> | undefined {
  if (dayStartMs(expires) === undefined) {
    return { message: `"${expires}" is not a date`, hint: 'write it as 2027-01-31' };
  }
  const days = daysUntil(expires, nowMs);
  if (days <= maxDays) return undefined;
  return {
    message: `the expiry date "${expires}" is ${days} days from now`,
    hint: `a waiver can last at most ${maxDays} days: choose an earlier date`,
  };
}

export function waiversJsonSchema(checks: readonly CheckDescription[]): object {
  return jsonSchemaOf('fencepost waivers', fileShape(checks, 0));
}
