/** The `tolerate` key of an application file. */
import { z } from 'zod';
import { isPlaceholder } from '../../base/domain/placeholder.ts';
import { stringToText } from '../../base/domain/text.ts';
import { appFaultNames } from '../../chaos/fault-table/table.ts';
import { lostLock } from '../../chaos/model/app-faults.ts';
import { name } from './shapes.ts';

const entry = z.strictObject({
  invariant: z.union(
    [name, z.array(name).min(1)],
    'write the name of an invariant, or a list of names',
  ),
  fault: z.string().meta({ examples: [lostLock, ...appFaultNames] }),
  reason: z
    .string()
    .trim()
    .min(1)
    .max(500)
    .refine((reason) => reason === '' || !isPlaceholder(reason), {
      error: 'this is a placeholder; write why the risk is acceptable',
    })
    .transform((value): string => stringToText(value.replace(/\s+/g, ' '))),
});

export const tolerateShape = z
  .array(entry)
  .default([])
  .describe('Accepted risks. They are reported with their reason, and do not fail the test.');
