/**
 * Reads the common lines of a history, which have exactly the fields of the schema. Other lines go to
 * parse-line.ts, which converts the fields of a logger and reports precise errors.
 */
import { parseJson } from '../../../base/domain/json.ts';
import type { HistoryLine } from './history-line.ts';
import { lineSchemas, type RawEvent } from './history-schema.ts';
import { checkValueCount, scanFields } from './json-line.ts';
import type { Fields } from './logger-fields.ts';

const commonKinds = ['invoke', 'complete', 'observation'] as const;

/**
 * Returns undefined for any other line.
 * @throws {InputFileError} a key is repeated, or the line has too many values
 */
export function readPlainEvent(line: HistoryLine): RawEvent | undefined {
  // An exception for each line of plain text would be slow.
  if (!line.text.startsWith('{')) return undefined;
  checkValueCount(line);
  const written = (parseJson(line.text) ?? {}) as Fields;
  const kind = commonKinds.find((one) => one === written['kind']);
  const event = kind && lineSchemas[kind].safeParse(written).data;
  // JSON.parse hides a repeated key, but that takes an additional comma.
  if (event && commasIn(line.text) >= Object.keys(written).length) scanFields(line, () => true);
  return event;
}

function commasIn(text: string): number {
  let commas = 0;
  for (let at = text.indexOf(','); at >= 0; at = text.indexOf(',', at + 1)) commas += 1;
  return commas;
}
