/** `resource: { kind: sql, … }` in a scenario file, and what it requires of the other keys. */
import { durationShape } from '../../base/platform/files/shapes.ts';
import { z } from 'zod';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import {
  statementLetter,
  workDatabases,
  type SqlWork,
  allWork,
  itemName,
  noRowRules,
  type WorkOperation,
} from '../../chaos/model/sql-work.ts';
import type { FileProblem, Path, YamlSource } from '../../base/platform/files/yaml-source.ts';
import { singleOrList } from '../../base/platform/files/json-schema.ts';
import { findFoldedComments } from './folded-comments.ts';

const usualRetries = 3;
const longestPauseMs = 400 * 86_400_000;

/** One value means a list of one. */
function listOf<T extends z.ZodType>(item: T, max: number): z.ZodType<z.output<T>[]> {
  const asList = (value: unknown): unknown =>
    value === undefined || Array.isArray(value) ? value : [value];
  return z.preprocess(asList, z.array(item).min(1).max(max)).register(singleOrList);
}

const statement = z
  .custom<string>(
    (value) => typeof value === 'string',
    'a statement must be text; if it contains ": ", put it in quotes or after "- |"; for loops and branches, use `fencepost test`',
  )
  .meta({ type: 'string' });

// The statements of a transaction are named by letters.
const itemsShape = listOf(listOf(statement, 26), 100);

const operationsShape = z
  .record(z.string(), itemsShape)
  .refine((map) => Object.keys(map).length > 0, 'name at least one operation')
  .refine(
    (map) => Object.keys(map).every((name) => /^[a-z][\w-]{0,40}$/i.test(name) && name !== allWork),
    `an operation's name must start with a letter, can contain only letters, digits, "-" and "_", and cannot be "${allWork}"`,
  );

export interface SqlResourceKeys extends Pick<SqlWork, 'database' | 'noRow'> {
  readonly kind: 'sql';
  readonly retry: number | boolean;
  readonly maxPause?: number | undefined;
  readonly setup: readonly string[];
  readonly work: readonly WorkOperation<string>[];
}

/** @param work the value in the file. A union of its two forms would hide the line of an error. */
export function sqlResourceShape(work?: unknown): z.ZodType<SqlResourceKeys> {
  const isMap = typeof work === 'object' && work !== null && !Array.isArray(work);
  return z.strictObject({
    kind: z.literal('sql'),
    database: z.enum(workDatabases).default('postgres'),
    setup: listOf(z.string().min(1), 100),
    noRow: z.enum(noRowRules).default('reject'),
    retry: z
      .union([z.boolean(), z.int().min(0).max(100)], 'write true, or a number of retries up to 100')
      .default(0),
    maxPause: durationShape.refine((ms) => ms <= longestPauseMs, 'write 400d or less').optional(),
    work: isMap
      ? operationsShape.transform((map) =>
          Object.entries(map).map(([name, items]) => ({ name, items })),
        )
      : itemsShape.transform((items) => [{ name: undefined, items }]),
  });
}

interface FileKeys {
  readonly name: string;
  readonly faults?: SqlWork['faults'];
  readonly steps?: unknown;
  readonly expect?: unknown;
  readonly workers: readonly string[];
  readonly controls?: readonly { readonly mutate: string }[] | undefined;
}

export function toSqlWork(
  { name, faults }: FileKeys,
  { database, setup, work, noRow, retry, maxPause }: SqlResourceKeys,
  source: YamlSource,
  lists: Readonly<Record<string, readonly InvariantSpec[]>>,
): SqlWork {
  const positions = Object.entries(lists).flatMap(([list, specs]) =>
    specs.map((spec, at) => [spec.name, source.positionOf([list, at])] as const),
  );
  return {
    scenario: name,
    file: source.positionOf([]).file,
    database,
    setup: setup.map((path, at) => ({
      path,
      position: source.positionOf(['resource', 'setup', at]),
    })),
    operations: work.map((operation) => withLabels(operation, source)),
    noRow,
    retries: retry === true ? usualRetries : Number(retry),
    maxPauseMs: maxPause,
    faults,
    invariantPositions: new Map(positions),
    foldedComments: findFoldedComments(work, database, lists, source),
  };
}

function withLabels({ name, items }: WorkOperation<string>, source: YamlSource): WorkOperation {
  const path = ['resource', 'work'].concat(name ?? []);
  return {
    name,
    items: items.map((item, index) =>
      item.map((text, at) => ({
        label: itemName(name, index) + (item.length === 1 ? '' : statementLetter(at)),
        text: text.trim(),
        position: source.positionOf([...path, index, at]),
      })),
    ),
  };
}

export function checkSqlScenario(
  file: FileKeys,
  invariants: readonly InvariantSpec[],
  problems: FileProblem[],
): void {
  const refuse = (path: Path, message: string, hint: string): void => {
    problems.push({ path, atKey: true, message, hint });
  };
  if (problems.length === 0 && invariants.every(({ probe }) => probe === undefined))
    refuse(
      ['invariants'],
      'no invariant checks your data',
      'add one, such as `- sql: { name: NAME, query: SELECT …, rows: 0 }`',
    );
  for (const [at, { mutate }] of (file.controls ?? []).entries()) {
    if (mutate.startsWith('resource-'))
      refuse(
        ['controls', at],
        `${mutate} cannot change your own statements`,
        'remove it; a control without the lock runs automatically',
      );
  }
  if (file.steps !== undefined) {
    if (file.faults !== undefined)
      refuse(
        ['faults'],
        '`faults` selects generated scenarios, so it cannot be used with `steps`',
        'remove one of them',
      );
    return;
  }
  const hint = 'remove it, or add steps; --dry-run prints steps that you can copy';
  for (const key of ['controls', 'expect'] as const)
    if (file[key] !== undefined) refuse([key], `\`${key}\` requires \`steps\``, hint);
  if (file.workers.join() !== 'A,B')
    refuse(['workers'], 'generated scenarios use the workers A and B', hint);
}
