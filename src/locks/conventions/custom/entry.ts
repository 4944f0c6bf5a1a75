/** One entry of a conventions file, and the fields that entries for key-value stores share. */
import { z } from 'zod';
import { parseText, stringToText } from '../../../base/domain/text.ts';
import { type Template, parseTemplate } from './template.ts';
import { ownerCaptures } from './owner.ts';
import { wholeKey, type CustomDescription, type OwnerSource } from './description.ts';
import { checkShape } from '../../../base/platform/files/shapes.ts';
import type { FileProblem } from '../../../base/platform/files/yaml-source.ts';

export const templateShape = z
  .string()
  .min(1)
  .max(500)
  .transform((text, context): Template => {
    const parsed = parseTemplate(text);
    if (parsed.ok) return parsed.template;
    context.addIssue({ code: 'custom', message: parsed.why });
    return z.NEVER;
  });
const words = z.string().min(1).max(300);
export const fieldName = z.string().min(1).max(200).transform(parseText);

const ownerShape = z.strictObject({
  field: fieldName.optional(),
  json: z
    .string()
    .regex(/^[^.]+(?:\.[^.]+)*$/, 'expected field names separated by dots')
    .max(200)
    .optional(),
  pattern: templateShape.optional(),
});

export const commonFields = {
  system: z.string(),
  name: z
    .string()
    .regex(
      /^[a-z0-9][a-z0-9-]{0,60}$/,
      'a convention name may contain only lower-case letters, digits and "-"',
    ),
  title: words.optional(),
  key: templateShape,
  owner: ownerShape.optional(),
  confidence: z.enum(['high', 'medium', 'low']).optional(),
  'never-release': words.optional(),
  warnings: z.array(words).max(10).optional(),
};

/** Validates one entry. Paths are relative to the entry, and problems are collected, not thrown. */
export class FileEntry {
  readonly #path: readonly PropertyKey[];
  readonly #problems: FileProblem[];

  constructor(path: readonly PropertyKey[], problems: FileProblem[]) {
    this.#path = path;
    this.#problems = problems;
  }

  check<T>(shape: z.ZodType<T>, value: unknown, path: readonly PropertyKey[] = []): T | undefined {
    return checkShape(shape, value, [...this.#path, ...path], this.#problems);
  }

  report(path: readonly PropertyKey[], message: string, hint?: string): void {
    this.#problems.push({
      path: [...this.#path, ...path],
      message,
      hint,
    });
  }

  /** @param hasFields whether the records of the system can have named fields */
  describe(file: z.output<z.ZodObject<typeof commonFields>>, hasFields = false): CustomDescription {
    if (file.key.parts.every((part) => 'capture' in part)) {
      this.report(
        ['key'],
        `the key pattern "${file.key.source}" matches every key`,
        'add a literal prefix or suffix, as in lock:<name>',
      );
    }
    if (file.key.captures.includes(wholeKey)) {
      const hint = 'rename the placeholder, for example to <name>';
      this.report(
        ['key'],
        `the placeholder <${wholeKey}> is reserved: it always means the whole key`,
        hint,
      );
    }
    if (!hasFields && file.owner?.field !== undefined) {
      this.report(
        ['owner', 'field'],
        'owner.field applies only to Redis hashes',
        'remove owner.field',
      );
    }
    this.#captured(file.owner?.pattern);
    return {
      id: file.name,
      title: stringToText(file.title ?? file.name),
      key: file.key,
      owner: ownerOf(file.owner),
      confidence: file.confidence ?? 'high',
      neverRelease: file['never-release'],
      warnings: file.warnings ?? [],
    };
  }

  #captured(pattern: Template | undefined): void {
    for (const name of pattern?.captures ?? []) {
      if (ownerCaptures.includes(name) || name.startsWith('any')) continue;
      const hint = `use <${ownerCaptures.join('>, <')}>, or <any> for text to ignore`;
      this.report(['owner', 'pattern'], `unknown placeholder <${name}> in the owner pattern`, hint);
    }
  }
}

function ownerOf(file: z.output<typeof ownerShape> | undefined): OwnerSource {
  return {
    field: file?.field,
    json: file?.json?.split('.'),
    pattern: file?.pattern,
  };
}
