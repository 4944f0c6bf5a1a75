/**
 * Adds the common lines of a history to an event table, many times faster than the schema would. A
 * line is accepted only if the schema would accept it with the same values. Other lines go to the
 * schema, which reports precise errors.
 */
import { parseJson } from '../../../base/domain/json.ts';
import { fieldTypes, shapes, wordsByField, type FieldType } from '../model/event-fields.ts';
import type { EventTable } from '../model/event-table.ts';
import type { HistoryLine } from './history-line.ts';
import { maxTextLength, wholeNumber } from './history-schema.ts';
import { scanFields } from './json-line.ts';
import type { Fields } from './logger-fields.ts';

/**
 * Returns false if nothing was added and the schema must parse the line.
 * @throws {InputFileError} a key is repeated
 */
export function addPlainEvent(table: EventTable, line: HistoryLine): boolean {
  const event = parseObject(line.text);
  const shape = shapes.get(event?.['kind']);
  if (event === undefined || shape === undefined) return false;
  for (const name of shape.required) if (event[name] === undefined) return false;
  table.beginRow();
  let keys = 0;
  for (const name in event) {
    const field = shape.fields.get(name);
    const value = event[name];
    if (field === undefined || !isValid(field, value)) return false;
    table.set(field, value);
    keys += 1;
  }
  // JSON.parse hides a repeated key, but that takes an additional comma.
  if (commasIn(line.text) >= keys) scanFields(line, () => true);
  table.commitRow();
  return true;
}

function parseObject(text: string): Fields | undefined {
  // An exception for each line of plain text would be slow.
  if (!text.startsWith('{')) return undefined;
  // An invalid line is parsed again to report the error.
  return parseJson(text) as Fields | undefined;
}

type Validator = (value: unknown, field: number) => boolean;

const isText = (value: unknown): boolean =>
  typeof value === 'string' && value.length <= maxTextLength;
const isName = (value: unknown): boolean => isText(value) && value !== '';
/** JSON.parse has rounded a larger number. The slow path reads its digits. */
const isWhole = (value: unknown): boolean =>
  typeof value === 'string' ? wholeNumber.test(value) : Number.isSafeInteger(value);

const validators: Readonly<Record<FieldType, Validator>> = {
  word: (value, field) => wordsByField[field]?.includes(value) === true,
  name: isName,
  operation: isName,
  text: isText,
  instant: isWhole,
  decimal: isWhole,
  count: (value) => Number.isSafeInteger(value) && Number(value) >= 0,
  positive: (value) => Number.isSafeInteger(value) && Number(value) > 0,
  milliseconds: (value) => Number.isFinite(value) && Number(value) >= 0,
  boolean: (value) => typeof value === 'boolean',
};
const validatorsByField = fieldTypes.map((type) => validators[type]);

function isValid(field: number, value: unknown): value is string | number | boolean {
  return validatorsByField[field]?.(value, field) === true;
}

function commasIn(text: string): number {
  let commas = 0;
  for (let at = text.indexOf(','); at >= 0; at = text.indexOf(',', at + 1)) commas += 1;
  return commas;
}
