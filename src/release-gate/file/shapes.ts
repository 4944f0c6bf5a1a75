/** The shapes that the files of the gate share. */
import { z } from 'zod';
import { unknownKeyErrors } from '../../base/platform/files/schema-errors.ts';
import { reject, unknownWord } from '../../base/platform/files/shapes.ts';

/** A map with any of these keys. @param what begins the error for another key */
export function mapShape<Value extends z.ZodType>(
  entries: readonly (readonly [string, Value])[],
  what: string,
): z.ZodObject<Record<string, z.ZodOptional<Value>>, z.core.$strict> {
  const shapes = Object.fromEntries(entries.map(([key, value]) => [key, value.optional()]));
  return z.strictObject(shapes).register(unknownKeyErrors, { what });
}

/** One of these words. @param what begins the error for another word */
export function wordShape(known: readonly string[], what: string): z.ZodString {
  return z.string().superRefine((word, context) => {
    if (!known.includes(word)) reject(context, unknownWord(word, known, what));
  });
}
