/** Rewrites values that a schema rejects only for their spelling, such as "1" for 1 or false for off. */
import type { z } from 'zod';
import { allowedValues, expectsType, valueAt } from './schema-errors.ts';
import type { Path } from './yaml-source.ts';

interface Change {
  readonly path: Path;
  readonly value: unknown;
}

const disabled = /^(?:off|none|false|no|never|disabled)$/i;

/** Returns a copy with the changes that the schema accepts, so that errors quote the original text. */
export function respell(
  shape: z.ZodType,
  value: unknown,
  issues: readonly z.core.$ZodIssue[],
): unknown {
  const changes = issues
    .map((issue) => ({ path: issue.path, value: otherSpelling(valueAt(value, issue.path), issue) }))
    .filter((change) => change.value !== undefined && change.path.length > 0);
  if (changes.length === 0) return value;
  const remaining = shape.safeParse(withChanges(value, changes)).error?.issues ?? [];
  const rejected = new Set(
    remaining.flatMap(({ path }) =>
      path.map((_, index) => JSON.stringify(path.slice(0, index + 1))),
    ),
  );
  return withChanges(
    value,
    changes.filter(({ path }) => !rejected.has(JSON.stringify(path))),
  );
}

function otherSpelling(actual: unknown, issue: z.core.$ZodIssue): unknown {
  if (actual === null) return emptyCollection(issue);
  if (typeof actual !== 'string' && typeof actual !== 'boolean') return undefined;
  const text = String(actual);
  const allowed = allowedValues(issue);
  const same =
    allowed.find((one) => String(one).toLowerCase() === text.toLowerCase()) ??
    unquoted(text, issue);
  if (same !== undefined) return same;
  if (disabled.test(text))
    return allowed.find((one) => disabled.test(String(one))) ?? emptyCollection(issue);
  // Text with a separator may be meant as several items.
  return expectsType(issue, 'array') && /^[^\s,;-][^\s,;]*$/.test(text) ? [actual] : undefined;
}

function unquoted(text: string, issue: z.core.$ZodIssue): number | boolean | undefined {
  if (expectsType(issue, 'boolean') && /^(?:true|false)$/i.test(text)) return /^t/i.test(text);
  return expectsType(issue, 'number', 'int') && /^-?\d+(?:\.\d+)?$/.test(text)
    ? Number(text)
    : undefined;
}

function emptyCollection(issue: z.core.$ZodIssue): object | undefined {
  if (issue.code !== 'invalid_type') return undefined;
  if (expectsType(issue, 'array')) return [];
  // An empty object with fixed keys would enable a feature with its defaults.
  return expectsType(issue, 'record') ? {} : undefined;
}

function withChanges(original: unknown, changes: readonly Change[]): unknown {
  const copy: unknown = structuredClone(original);
  for (const { path, value } of changes) {
    Reflect.set(Object(valueAt(copy, path.slice(0, -1))) as object, path.at(-1) ?? '', value);
  }
  return copy;
}
