/** Schema validation and the duration types that all file formats share. */
import { z } from 'zod';
import { addressPattern } from '../../domain/server-addresses.ts';
import { parseDuration, parseWait } from '../../domain/duration.ts';
import { UsageError } from '../../domain/errors.ts';
import { parseSpan } from '../../domain/span.ts';
import { respell } from './respell.ts';
import { describeIssue, suggest } from './schema-errors.ts';
import type { Path, FileProblem } from './yaml-source.ts';

/** `2x lease`, `lease + 2s`, `500ms`. */
export const spanShape = unitShape(parseSpan);
/** `500ms`, `30s`; in milliseconds. */
export const durationShape = unitShape(parseDuration);
/** A duration that is used as a wait time. */
export const waitShape = unitShape(parseWait);

/** Rejects the value of a `transform`, or its member at `path`. */
export function reject(
  context: z.RefinementCtx,
  { message, hint }: Pick<FileProblem, 'message' | 'hint'>,
  path: string[] = [],
): never {
  context.addIssue({ code: 'custom', message, path, params: { hint } });
  return z.NEVER;
}

/** Rejects the value if `parse` throws a `UsageError`. */
export function parseOrReject<T>(context: z.RefinementCtx, parse: () => T, path?: string[]): T {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return reject(context, error, path);
  }
}

function unitShape<T>(parse: (text: string) => T): z.ZodType<T, string | number> {
  return z
    .union([z.string(), z.number()], 'write a duration such as 30s')
    .transform((value, context) => parseOrReject(context, () => parse(String(value))));
}

/**
 * Parses `value`, which is at `path` in the file, and adds errors to `problems`. Accepts other
 * spellings of a value where the schema leaves only one meaning.
 */
export function checkShape<T>(
  shape: z.ZodType<T>,
  value: unknown,
  path: Path,
  problems: FileProblem[],
): T | undefined {
  // A schema checks few values of a user's file, so compiling it would cost more than it saves.
  const parsed = shape.safeParse(value, { jitless: true });
  if (parsed.success) return parsed.data;
  return checkExactShape(shape, respell(shape, value, parsed.error.issues), path, problems);
}

/** As `checkShape`, without other spellings. For data that programs write. */
export function checkExactShape<T>(
  shape: z.ZodType<T>,
  value: unknown,
  path: Path,
  problems: FileProblem[],
): T | undefined {
  const parsed = shape.safeParse(value);
  if (parsed.success) return parsed.data;
  for (const issue of parsed.error.issues)
    problems.push(...describeIssue(issue, shape, value, path));
  return undefined;
}

/** Key and value pairs of a map in the file; undefined for anything else. */
export function entriesOf(value: unknown): readonly (readonly [string, unknown])[] | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  return Object.entries(value);
}

/** Describes an unknown value and suggests known ones. */
export function unknownWord(
  word: string,
  known: readonly string[],
  what: string,
): Omit<FileProblem, 'path'> {
  return { message: `${what} "${word}"`, hint: suggest(word, known) };
}

export function memberOf(map: unknown, key: string): unknown {
  return new Map(entriesOf(map)).get(key);
}

export const addressesShape = z.array(
  z
    .string()
    .refine(
      (one) => addressPattern.test(one) || one.startsWith('/'),
      'write HOST:PORT, such as sentry.example.com:443, or the absolute path of a Unix socket',
    ),
);
