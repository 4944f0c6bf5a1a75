/** Turns zod issues into messages that name the key, the value and the fix. */
import { z } from 'zod';
import { amount } from '../../domain/amount.ts';
import { didYouMean } from '../../domain/nearest.ts';
import type { Path, FileProblem } from './yaml-source.ts';

type Issue = z.core.$ZodIssue;

/** Maps whose error for an unknown key has its own words, such as `unknown threshold`. */
export const unknownKeyErrors = z.registry<{ readonly what: string }>();

/** @param base the path of `value` in the file */
export function describeIssue(
  issue: Issue,
  shape: z.ZodType,
  value: unknown,
  base: Path,
): readonly FileProblem[] {
  const path = [...base, ...issue.path];
  if (issue.code === 'unrecognized_keys') {
    const map = objectAt(shape, issue.path);
    const known = Object.keys(map?.shape ?? {});
    const what = (map && unknownKeyErrors.get(map)?.what) ?? 'unknown key';
    return issue.keys.map((key) => ({
      path: [...path, key],
      atKey: true,
      message: `${what} "${key}"`,
      hint: known.length === 0 ? 'correct or remove it' : suggest(key, known),
    }));
  }
  const inner = matchingBranch(issue);
  if (inner !== undefined) {
    return inner.flatMap((one) =>
      describeIssue({ ...one, path: [...issue.path, ...one.path] }, shape, value, base),
    );
  }
  const actual = valueAt(value, issue.path);
  const hint = path.length === 0 && actual === null ? undefined : hintFor(issue, actual);
  return [{ path, message: messageFor(issue, actual, path), hint }];
}

/** The issues of the only branch of a union that has the type of the value. */
function matchingBranch(issue: Issue): readonly Issue[] | undefined {
  if (issue.code !== 'invalid_union' || hasOwnMessage(issue)) return undefined;
  const matching = issue.errors.filter((branch) =>
    branch.every(
      ({ path, code }) => path.length > 0 || code === 'unrecognized_keys' || code === 'custom',
    ),
  );
  return matching.length === 1 ? matching[0] : undefined;
}

/** The issue itself or, for a union, the reason why each branch rejected the value. */
function alternatives(issue: Issue): readonly Issue[] {
  if (issue.code !== 'invalid_union') return [issue];
  return issue.errors
    .flat()
    .filter(({ path }) => path.length === 0)
    .flatMap(alternatives);
}

export function allowedValues(issue: Issue): readonly unknown[] {
  return alternatives(issue).flatMap((one) => (one.code === 'invalid_value' ? one.values : []));
}

export function expectsType(issue: Issue, ...types: readonly string[]): boolean {
  return alternatives(issue).some(
    (one) => one.code === 'invalid_type' && types.includes(one.expected),
  );
}

function hasOwnMessage({ message }: Issue): boolean {
  return !/^(?:Invalid|Too) /.test(message);
}

function messageFor(issue: Issue, actual: unknown, path: Path): string {
  const subject = subjectOf(path);
  if (actual === undefined) return `${subject} is missing`;
  if (issue.code === 'custom') return issue.message;
  if (issue.code === 'invalid_key')
    return `${subject} is not a valid name: ${issue.issues.map(keyRule).join('; ')}`;
  const invalid = `${subject} cannot be ${show(actual)}`;
  if (hasOwnMessage(issue)) return `${invalid}: ${issue.message}`;
  if (issue.code === 'too_small' || issue.code === 'too_big')
    return `${subject} must ${limit(issue)}`;
  const expected = [...new Set(expectations(issue))];
  if (expected.length === 0 || issue.code === 'invalid_value') return invalid;
  return `${subject} must be ${expected.join(' or ')}, but is ${show(actual)}`;
}

function keyRule(issue: Issue): string {
  if (hasOwnMessage(issue)) return issue.message;
  if (issue.code === 'too_small' || issue.code === 'too_big') return `it must ${limit(issue)}`;
  return `it must be ${expectations(issue).join(' or ')}`;
}

function subjectOf(path: Path): string {
  const key = path.at(-1);
  if (key === undefined) return 'the top level';
  return typeof key === 'number'
    ? `item ${key + 1} of ${subjectOf(path.slice(0, -1))}`
    : `"${String(key)}"`;
}

function limit(issue: z.core.$ZodIssueTooSmall | z.core.$ZodIssueTooBig): string {
  const [bound, inclusive, exclusive] =
    issue.code === 'too_small'
      ? [issue.minimum, 'at least', 'greater than']
      : [issue.maximum, 'at most', 'less than'];
  if (issue.origin !== 'string' && issue.origin !== 'array')
    return `be ${issue.inclusive === false ? exclusive : inclusive} ${bound}`;
  if (issue.code === 'too_small' && bound === 1) return 'not be empty';
  return `have ${inclusive} ${amount(Number(bound), issue.origin === 'array' ? 'item' : 'character')}`;
}

const typeNames: Readonly<Record<string, string>> = {
  object: 'a map',
  record: 'a map',
  array: 'a list',
  tuple: 'a list',
  string: 'a string',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  url: 'a URL with a supported scheme',
  date: 'a date such as 2027-01-31',
  datetime: 'a time such as 2027-01-31T12:00:00Z',
};

function expectations(issue: Issue): readonly string[] {
  if (hasOwnMessage(issue)) return /^write (an? .*)/.exec(issue.message)?.slice(1) ?? [];
  if (issue.code === 'invalid_union')
    return issue.errors
      .flat()
      .filter(({ path }) => path.length === 0)
      .flatMap(expectations);
  if (issue.code === 'invalid_value') return issue.values.map(show);
  if (issue.code === 'invalid_type') return [typeNames[issue.expected] ?? issue.expected];
  if (issue.code !== 'invalid_format') return [];
  return [typeNames[issue.format] ?? `in the format ${issue.pattern ?? issue.format}`];
}

function hintFor(issue: Issue, actual: unknown): string | undefined {
  const own: unknown = issue.code === 'custom' ? issue.params?.['hint'] : undefined;
  if (typeof own === 'string') return own;
  if (issue.code === 'invalid_value') {
    const known = [...new Set(issue.values.map(String))];
    if (actual === undefined)
      return `${known.length === 1 ? 'set it to' : 'one of'} ${known.join(', ')}`;
    return suggest(
      typeof actual === 'string' && typeof issue.values[0] === 'string' ? actual : undefined,
      known,
    );
  }
  return issue.code === 'invalid_type' && actual !== undefined
    ? typeHint(issue.expected, actual)
    : undefined;
}

function typeHint(expected: string, actual: unknown): string | undefined {
  if (actual === null) return 'add a value; if it starts with #, put it in quotes';
  if (expected === 'array')
    return 'write [FIRST, SECOND], or start each item on a new line with "- "';
  if (expected === 'string')
    return Array.isArray(actual) ? 'write a single value' : 'put the value in quotes';
  if (expected !== 'boolean') return undefined;
  if (/^"?(?:y|yes|on|1)"?$/i.test(show(actual))) return 'write true';
  return /^"?(?:n|no|off|0)"?$/i.test(show(actual)) ? 'write false' : undefined;
}

export function suggest(word: string | undefined, known: readonly string[]): string {
  const near = word === undefined ? undefined : didYouMean(word, known);
  return near ?? `known: ${known.join(', ')}`;
}

function show(value: unknown): string {
  if (value === null) return 'empty';
  if (typeof value === 'object') return Array.isArray(value) ? 'a list' : 'a map';
  return JSON.stringify(value).slice(0, 80);
}

export function valueAt(value: unknown, path: Path): unknown {
  let at = value;
  for (const part of path) {
    if (typeof at !== 'object' || at === null) return undefined;
    at = Object.hasOwn(at, part) ? Reflect.get(at, part) : undefined;
  }
  return at;
}

/** The map with fixed keys that the schema has at `path`. */
function objectAt(shape: z.ZodType, path: Path): z.ZodObject | undefined {
  let at: unknown = unwrap(shape);
  for (const part of path) {
    if (at instanceof z.ZodObject) at = unwrap(at.shape[String(part)]);
    else if (at instanceof z.ZodArray) at = unwrap(at.element);
    else if (at instanceof z.ZodRecord) at = unwrap(at.valueType);
    else return undefined;
  }
  return at instanceof z.ZodObject ? at : undefined;
}

function unwrap(shape: unknown): unknown {
  return shape instanceof z.ZodOptional || shape instanceof z.ZodDefault
    ? unwrap(shape.unwrap())
    : shape;
}
