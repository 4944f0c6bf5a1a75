/**
 * Reads the common lines of a history, which have exactly the fields of the schema. Other lines go to
 * parse-line.ts, which converts the fields of a logger and reports precise errors.
 */
import type { z } from 'zod';
import { parseJson } from '../../../base/domain/json.ts';
import type { HistoryLine } from './history-line.ts';
import { lineSchemas, type RawEvent } from './history-schema.ts';
import { checkValueCount, scanFields } from './json-line.ts';

/** The schema of a whole line takes twice as long, because it also tries each absent field. */
const commonKinds = new Map<unknown, { fields: Map<string, z.ZodType>; required: string[] }>(
  (['invoke', 'complete', 'observation'] as const).map((kind) => {
    const fields = new Map<string, z.ZodType>(Object.entries(lineSchemas[kind].shape));
    const required = [...fields].filter(([, field]) => field.type !== 'optional');
    return [kind, { fields, required: required.map(([key]) => key) }];
  }),
);

/**
 * Returns undefined for any other line.
 * @throws {InputFileError} a key is repeated, or the line has too many values
 */
export function readPlainEvent(line: HistoryLine): RawEvent | undefined {
  // An exception for each line of plain text would be slow.
  if (!line.text.startsWith('{')) return undefined;
  checkValueCount(line);
  const event = (parseJson(line.text) ?? {}) as Record<string, unknown>;
  const kind = commonKinds.get(event['kind']);
  if (kind?.required.every((key) => key in event) !== true) return undefined;
  const keys = Object.keys(event);
  for (const key of keys) {
    event[key] = kind.fields.get(key)?.safeParse(event[key]).data;
    if (event[key] === undefined) return undefined;
  }
  // JSON.parse hides a repeated key, but that takes an additional comma.
  if (commasIn(line.text) >= keys.length) scanFields(line, () => true);
  return event as RawEvent;
}

function commasIn(text: string): number {
  let commas = 0;
  for (let at = text.indexOf(','); at >= 0; at = text.indexOf(',', at + 1)) commas += 1;
  return commas;
}
