/** The values that occur in several places of an application file. */
import { z } from 'zod';
import { stringToText } from '../../base/domain/text.ts';

export const name = z
  .string()
  .min(1)
  .max(100)
  .transform((value): string => stringToText(value));
export const text = z.string().min(1);
export const scalar = z
  .union([z.string(), z.number(), z.boolean()], 'write a string, number or boolean')
  .transform(String);
export const status = z.int().min(200).max(599).default(200);
export const headers = z
  .record(
    z.string().regex(/^[\w-]+$/),
    scalar.refine((value) => /^[ -~]*$/.test(value), 'a header value must be one line of ASCII'),
  )
  .default({});
export const body = z
  .unknown()
  .transform((value) => (typeof value === 'string' ? value : JSON.stringify(value)))
  .describe('A string, or a value that is sent as JSON.');

export const command = z
  .union(
    [text, z.array(scalar).min(1)],
    'write a list, such as [python3, job.py], or a shell command',
  )
  .describe('A program and its arguments, or one line for /bin/sh.');
export type CommandLine = z.infer<typeof command>;

/** A list, for which a single item may stand. */
export function oneOrMore(item: z.ZodString, error: string): z.ZodType<string[]> {
  return z.union([z.array(item).min(1), item.transform((one) => [one])], error);
}

/** A map in which exactly one of `keys` is set. */
export function oneOf<Shape extends z.ZodObject>(shape: Shape, ...keys: readonly string[]): Shape {
  return shape.refine((value) => keys.filter((key) => value[key] !== undefined).length === 1, {
    error: `set exactly one of: ${keys.join(', ')}`,
  });
}

/** A name that may be part of a template, a trial ID or a path. */
export const identifier = z
  .string()
  .regex(/^\w[\w-]{0,59}$/, 'use up to 60 letters, digits, "-" and "_"');
