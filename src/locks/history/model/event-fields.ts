/**
 * Field numbers and types for reading high-volume events (invoke, complete, observation) into
 * columns. history-schema.ts defines the valid values, and a test keeps the two in sync.
 */

/**
 * - `word`: an enum value, see `words`
 * - `name`, `text`: a string; a name is not empty
 * - `operation`: a name that is usually numeric
 * - `instant`: a decimal timestamp, often beyond the safe integer range
 * - `decimal`: an integer of up to 20 digits, as a string or a safe JSON number
 */
export type FieldType =
  | 'word'
  | 'name'
  | 'operation'
  | 'text'
  | 'instant'
  | 'decimal'
  | 'count'
  | 'positive'
  | 'milliseconds'
  | 'boolean';

const base = {
  seq: 'count',
  atNs: 'instant',
  clock: 'name',
  process: 'name',
  source: 'word',
  kind: 'word',
} as const;

const invoke = {
  op: 'operation',
  action: 'word',
  worker: 'name',
  attempt: 'count',
  lock: 'name',
  owner: 'text',
  fence: 'decimal',
  resource: 'text',
  business: 'text',
  subject: 'text',
  effectId: 'text',
  requestId: 'text',
  queuedMs: 'milliseconds',
  leaseMs: 'milliseconds',
  waitMs: 'milliseconds',
  mode: 'word',
  limit: 'positive',
  permits: 'positive',
} as const;

const complete = {
  op: 'operation',
  outcome: 'word',
  code: 'text',
  fence: 'decimal',
  accepted: 'boolean',
  grantedTtlMs: 'milliseconds',
  validUntilNs: 'instant',
  version: 'decimal',
  holdCount: 'count',
  queuedMs: 'milliseconds',
  ttlMs: 'milliseconds',
} as const;

const observation = {
  fact: 'word',
  lock: 'name',
  owner: 'text',
  fence: 'decimal',
  absent: 'boolean',
  ttlMs: 'milliseconds',
  cause: 'text',
  order: 'decimal',
  epoch: 'text',
  business: 'text',
  subject: 'text',
  effectId: 'text',
  accepted: 'boolean',
  resource: 'text',
  witness: 'text',
} as const;

const types = { ...base, ...invoke, ...complete, ...observation } as const;

export type FieldName = keyof typeof types;

export const fieldNames = Object.keys(types) as readonly FieldName[];

/** Each field's number. */
export const fields = Object.fromEntries(fieldNames.map((name, at) => [name, at])) as Readonly<
  Record<FieldName, number>
>;

export const fieldTypes: readonly FieldType[] = fieldNames.map((name) => types[name]);

/** Values of the enum fields. No value belongs to two fields. */
export const words = {
  kind: ['invoke', 'complete', 'observation'],
  source: ['worker', 'proxy', 'service', 'resource', 'driver'],
  action: ['acquire', 'confirm', 'renew', 'release', 'write', 'effect', 'checkpoint'],
  outcome: ['ok', 'fail', 'unknown'],
  mode: ['exclusive', 'shared'],
  fact: ['lock-state', 'grant', 'expiry', 'removal', 'effect-row', 'read-to-end'],
} as const;

/** By field number. */
export const wordsByField: readonly (readonly unknown[] | undefined)[] = fieldNames.map(
  (name) => (words as Partial<Record<FieldName, readonly string[]>>)[name],
);

interface EventShape {
  /** The numbers of the allowed fields, by name. */
  readonly fields: ReadonlyMap<string, number>;
  readonly required: readonly FieldName[];
}

/** By event kind. */
export const shapes: ReadonlyMap<unknown, EventShape> = new Map([
  ['invoke', shape(invoke, ['op', 'action', 'worker', 'attempt', 'lock'])],
  ['complete', shape(complete, ['op', 'outcome'])],
  ['observation', shape(observation, ['fact', 'lock', 'witness'])],
]);

function shape(own: object, required: readonly FieldName[]): EventShape {
  return {
    fields: new Map(Object.entries(fields).filter(([name]) => name in base || name in own)),
    required: ['atNs', 'process', ...required],
  };
}
