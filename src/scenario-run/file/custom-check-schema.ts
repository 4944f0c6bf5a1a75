/** The custom invariants in a scenario file: `- sql: { … }`, `- command: { … }`, `- http: { … }`. */
import { z } from 'zod';
import type { CustomCheck, CustomCheckTime } from '../../locks/model/invariant-spec.ts';
import { checkShape, entriesOf, memberOf } from '../../base/platform/files/shapes.ts';
import type { Path, FileProblem } from '../../base/platform/files/yaml-source.ts';

const times = ['before', 'during', 'after'] as const satisfies readonly CustomCheckTime[];

const common = {
  name: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{0,60}$/, 'use only lower-case letters, digits and "-"'),
  when: z.array(z.enum(times)).min(1).default(['before', 'after']),
};
const text = z.string().min(1).max(20_000);

export const customCheckShapes = {
  sql: z
    .strictObject({
      ...common,
      query: text,
      rows: z.int().nonnegative().optional(),
      value: z.union([z.string(), z.number(), z.null()]).optional(),
    })
    .refine(({ rows, value }) => (rows === undefined) !== (value === undefined), {
      error: 'specify either rows (the expected row count) or value (the expected first value)',
    }),
  command: z.strictObject({
    ...common,
    run: z.tuple([z.string().min(1)], z.string()),
    exit: z.int().min(0).max(255).default(0),
  }),
  http: z.strictObject({
    ...common,
    url: z.url({ protocol: /^https?$/ }),
    status: z.int().min(100).max(599).default(200),
  }),
};

export type CustomCheckKind = keyof typeof customCheckShapes;
export const customCheckKinds = Object.keys(customCheckShapes);

export function isCustomCheckKind(word: string): word is CustomCheckKind {
  return Object.hasOwn(customCheckShapes, word);
}

/** YAML reads `{ query: SELECT a, b FROM t }` as a query and a key `b FROM t` without a value. */
function isCutAtComma(check: unknown): boolean {
  return entriesOf(check)?.some(([key, value]) => value === null && /\W/.test(key)) ?? false;
}

/** Parses one custom invariant. Appends errors to `problems`. */
export function parseCustomCheck(
  kind: CustomCheckKind,
  value: unknown,
  place: { readonly path: Path; readonly folder: string },
  problems: FileProblem[],
): { readonly name: string; readonly probe: CustomCheck } | undefined {
  if (kind === 'sql') {
    if (isCutAtComma(value)) {
      const message = 'inside { }, a comma ends the query';
      problems.push({ path: [...place.path, 'query'], message, hint: 'put the query in quotes' });
      return undefined;
    }
    const parsed = checkShape(customCheckShapes.sql, value, place.path, problems);
    if (parsed === undefined) return undefined;
    const { name, when, query, rows, value: wanted } = parsed;
    const expected =
      rows === undefined ? { value: wanted === null ? null : String(wanted) } : { rows };
    const hasDefaultWhen = memberOf(value, 'when') === undefined;
    return { name, probe: { kind, when, hasDefaultWhen, query, ...expected } };
  }
  if (kind === 'command') {
    const parsed = checkShape(customCheckShapes.command, value, place.path, problems);
    if (parsed === undefined) return undefined;
    const { name, when, run, exit } = parsed;
    return { name, probe: { kind, when, run, exit, folder: place.folder } };
  }
  const parsed = checkShape(customCheckShapes.http, value, place.path, problems);
  if (parsed === undefined) return undefined;
  const { name, when, url, status } = parsed;
  return { name, probe: { kind, when, url, status } };
}
