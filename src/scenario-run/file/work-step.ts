/** `- A: { work: 2 }` runs the user's statements up to a stop. To the worker, it is a `write`. */
import { z } from 'zod';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { Step } from '../../chaos/model/scenario.ts';
import { allWork } from '../../chaos/model/sql-work.ts';
import { checkShape, memberOf } from '../../base/platform/files/shapes.ts';
import type { FileProblem, Path } from '../../base/platform/files/yaml-source.ts';

export const workOptions = z.strictObject({
  park: z.literal('before-send').optional(),
  'self-check': z.boolean().optional(),
  bypass: z.boolean().optional(),
});

type WorkShape = z.ZodType<z.output<typeof workOptions> & { readonly work: string }>;

/** A schema is expensive to build, and long work has thousands of generated steps with the same stops. */
const shapesByStops = new Map<string, WorkShape>();

function workShape(stops: readonly string[]): WorkShape {
  return z.strictObject({
    work: z.preprocess(
      (stop) => (typeof stop === 'number' ? String(stop) : stop),
      z.enum([allWork, ...stops]),
    ),
    ...workOptions.shape,
  });
}

/** Whether the value of a worker's step is meant as work, not as an operation on the lock. */
export function isWorkStep(value: unknown): boolean {
  return typeof value === 'string' ? value === 'work' : memberOf(value, 'do') === undefined;
}

export function parseWorkStep(
  worker: string,
  value: unknown,
  stops: readonly string[],
  { path, problems }: { readonly path: Path; readonly problems: FileProblem[] },
): Omit<Step & { kind: 'business' }, 'id' | 'line'> | undefined {
  const shape = getOrInsert(shapesByStops, stops.join('\n'), () => workShape(stops));
  const parsed = checkShape(shape, value === 'work' ? { work: allWork } : value, path, problems);
  if (parsed === undefined) return undefined;
  const { work, park, 'self-check': selfCheck = false, bypass = false } = parsed;
  const request = { action: 'write', subject: 'work', value: work };
  return {
    kind: 'business',
    worker,
    isWork: true,
    ...request,
    selfCheck,
    bypass,
    ...(park && { park }),
  };
}
