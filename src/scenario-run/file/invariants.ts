/**
 * The invariants of a scenario file: `- name`, `- name: level`, `- name: { within: …, from: … }`, and
 * the user's own: `- sql: { name: …, query: …, rows: 0 }`, `- command: …`, `- http: …`.
 */
import { z } from 'zod';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import {
  checkShape,
  durationShape,
  entriesOf,
  spanShape,
  unknownWord,
} from '../../base/platform/files/shapes.ts';
import type { Path, FileProblem } from '../../base/platform/files/yaml-source.ts';
import { isCustomCheckKind, parseCustomCheck, customCheckKinds } from './custom-check-schema.ts';

/** The available invariant names, each with its levels, if any. */
export type InvariantNames = Readonly<Record<string, readonly string[]>>;

const word = z.string().min(1).max(200);
export const invariantOptions = z.strictObject({
  level: word.optional(),
  within: spanShape.optional(),
  from: word.optional(),
  after: word.optional(),
  margin: durationShape.optional(),
});

/** Parses a list of invariants. Appends errors to `problems`. */
export function parseInvariants(
  raw: readonly unknown[],
  { list, folder }: { readonly list: string; readonly folder: string },
  known: InvariantNames,
  problems: FileProblem[],
): readonly InvariantSpec[] {
  return raw.flatMap((value, index) => {
    const found = parseInvariant(value, { path: [list, index], folder }, known, problems);
    return found === undefined ? [] : [found];
  });
}

function parseInvariant(
  value: unknown,
  { path, folder }: { readonly path: Path; readonly folder: string },
  known: InvariantNames,
  problems: FileProblem[],
): InvariantSpec | undefined {
  const [entry, more] =
    typeof value === 'string' ? [nameAndLevel(value, known)] : (entriesOf(value) ?? []);
  if (entry === undefined || more !== undefined) {
    problems.push({
      path,
      message:
        'an invariant must be a name, such as `- no-foreign-release`, or one name with options, such as `- takeover: { within: 5s }`',
    });
    return undefined;
  }
  const [name, detail] = entry;
  const place = typeof value === 'string' ? path : [...path, name];
  if (isCustomCheckKind(name)) {
    const custom = parseCustomCheck(name, detail, { path: place, folder }, problems);
    return custom && { ...custom, options: {} };
  }
  const levels = Object.hasOwn(known, name) ? known[name] : undefined;
  if (levels === undefined) {
    const problem = unknownWord(
      name,
      [...Object.keys(known), ...customCheckKinds],
      'unknown invariant',
    );
    problems.push({ path: place, atKey: true, ...problem });
    return undefined;
  }
  const options = typeof detail === 'string' ? { level: detail } : detail;
  const parsed = checkShape(invariantOptions, options, place, problems);
  if (parsed === undefined) return undefined;
  checkLevel(name, parsed.level, levels, place, problems);
  return toSpec(name, parsed);
}

/** `name`, or `name:level` as reports write it. */
function nameAndLevel(text: string, known: InvariantNames): readonly [string, unknown] {
  const [name = '', level] = text.split(':');
  return level !== undefined && Object.hasOwn(known, name) ? [name, level] : [text, {}];
}

function toSpec(
  name: string,
  { level, within, from, after, margin }: z.output<typeof invariantOptions>,
): InvariantSpec {
  return {
    name,
    ...(level === undefined ? {} : { level }),
    ...(within === undefined ? {} : { within }),
    options: {
      ...(from === undefined ? {} : { from }),
      ...(after === undefined ? {} : { after }),
      ...(margin === undefined ? {} : { marginMs: margin }),
    },
  };
}

function checkLevel(
  name: string,
  level: string | undefined,
  levels: readonly string[],
  path: Path,
  problems: FileProblem[],
): void {
  if (level === undefined && levels.length > 0) {
    problems.push({
      path,
      message: `invariant "${name}" needs one of these levels`,
      hint: levels.join(', '),
    });
  } else if (level !== undefined && !levels.includes(level)) {
    problems.push({
      path,
      ...unknownWord(level, levels, `invariant "${name}" does not take a level; remove it`),
    });
  }
}
