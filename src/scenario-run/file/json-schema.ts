/**
 * The JSON Schema of scenario files. The parser validates a file part by part, for exact errors.
 * This joins the validators of those parts.
 */
import { z } from 'zod';
import { statementFaults } from '../../chaos/fault-table/table.ts';
import { jsonSchemaOf } from '../../base/platform/files/json-schema.ts';
import type { ChaosCatalog } from '../faults/catalog.ts';
import { customCheckShapes } from './custom-check-schema.ts';
import { invariantOptions, type InvariantNames } from './invariants.ts';
import { policyInvariant } from './policy.ts';
import { fileShape, sqlFileShape } from './schema.ts';
import { sqlResourceShape } from './sql-resource.ts';
import { actionShape, expectation, faultHead, lockVerbs, waitShape } from './steps.ts';
import { workOptions } from './work-step.ts';

/** Offers these names for completion, and accepts others, such as the faults of a context. */
function suggesting(names: readonly string[]): z.ZodType {
  return z.union([z.enum(names), z.string()]);
}

function stepShape({ faultNames, findFault }: ChaosCatalog): z.ZodType {
  const faults = faultNames.map((name) => {
    const options = findFault(name)?.options;
    const fields =
      options instanceof z.ZodObject ? faultHead.extend(options.shape) : faultHead.loose();
    return [name, z.union([z.string(), fields])] as const;
  });
  const workerOrOwnFault = z.union([
    suggesting([...lockVerbs, 'work']),
    actionShape,
    workOptions.extend({ work: z.union([z.string(), z.int()]) }),
    faultHead.loose(),
  ]);
  return z
    .object({
      id: z.string(),
      expect: expectation,
      wait: waitShape,
      resume: z.string(),
      end: z.string(),
      ...Object.fromEntries(faults),
    })
    .partial()
    .catchall(workerOrOwnFault);
}

function invariantShape(known: InvariantNames): z.ZodType {
  const listed = Object.entries(known).filter(([name]) => name !== policyInvariant);
  const names = listed.flatMap(([name, levels]) =>
    levels.length === 0 ? name : levels.map((level) => `${name}:${level}`),
  );
  const options = invariantOptions.meta({ id: 'invariantOptions' });
  const withOptions = listed.map(
    ([name, levels]) =>
      [name, levels.length === 0 ? options : z.union([z.enum(levels), options])] as const,
  );
  return z.union([
    z.enum(names),
    z.strictObject({ ...customCheckShapes, ...Object.fromEntries(withOptions) }).partial(),
  ]);
}

export function scenarioJsonSchema(known: InvariantNames, catalog: ChaosCatalog): object {
  const invariants = z.array(invariantShape(known)).meta({ id: 'invariants' });
  // A file with statements has every key of a scenario, and requires fewer of them.
  const shape = sqlFileShape.extend({
    lock: fileShape.shape.lock.optional(),
    resource: z.union([fileShape.shape.resource, sqlResourceShape([]), sqlResourceShape({})]),
    steps: z.array(stepShape(catalog)).optional(),
    faults: z.array(suggesting(statementFaults)).optional(),
    invariants,
    'report-only': invariants.optional(),
  });
  return jsonSchemaOf('fencepost scenario', shape);
}
