/**
 * Reads or skips one value of an RDB snapshot. The format has no sizes, so every type must be known
 * to find the next key.
 * @see redis/redis src/rdb.c rdbLoadObject
 */
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import { Malformed } from '../../../base/platform/files/file-cursor.ts';
import { maxItems, pairsIn, type StoredKey } from './keyspace.ts';
import { intsetElements, listpackElements, ziplistElements } from './rdb-encodings.ts';
import type { RdbInput } from './rdb-input.ts';
import { maxValueBytes } from './watched-keys.ts';

type Item = readonly [name: Text, value: Text];

/** Whether to keep an item of a collection. Undefined skips the whole value. */
export type ItemFilter = ((name: Text) => boolean) | undefined;
export type ValueReader = (input: RdbInput, keeps: ItemFilter) => StoredKey;

const empty = stringToText('');
const unread: StoredKey = { type: 'other' };
const streamIdBytes = 16;

function text(input: RdbInput): Text {
  const bytes = input.string((length) => length <= maxValueBytes);
  return bytes === undefined ? stringToText('(too long)') : bytesToText(bytes);
}

interface ItemLayout {
  readonly before?: (input: RdbInput) => unknown;
  readonly after?: (input: RdbInput, isWanted: boolean) => Text | undefined;
}

const fieldValue = (input: RdbInput, isWanted: boolean): Text | undefined => {
  if (isWanted) return text(input);
  input.skipString();
  return undefined;
};

/** A count, and then each item. */
function listed(type: StoredKey['type'], { before, after }: ItemLayout): ValueReader {
  return (input, keeps) => {
    const items = new Map<Text, Text>();
    input.repeat(() => {
      before?.(input);
      const name = fieldValue(input, keeps !== undefined && items.size <= maxItems);
      const isWanted = name !== undefined && keeps?.(name) === true;
      const value = after?.(input, isWanted);
      if (isWanted) items.set(name, value ?? empty);
    });
    return type === 'other' || items.size > maxItems ? unread : { type, items };
  };
}

/** One string that encodes all items. */
function packed(type: StoredKey['type'], itemsOf: (bytes: Buffer) => readonly Item[]): ValueReader {
  return (input, keeps) => {
    const bytes = input.string((length) => keeps !== undefined && length <= 16 * maxValueBytes);
    if (bytes === undefined) return unread;
    return { type, items: new Map(itemsOf(bytes).filter(([name]) => keeps?.(name))) };
  };
}

function skipped(skip: (input: RdbInput) => void): ValueReader {
  return (input) => {
    skip(input);
    return unread;
  };
}

/** A hash whose fields have TTLs begins with the earliest. */
function afterExpiry(read: ValueReader): ValueReader {
  return (input, keeps) => {
    input.epochMs();
    return read(input, keeps);
  };
}

const members = (names: readonly Text[]): Item[] => names.map((name) => [name, empty]);
const withoutTtls = (bytes: Buffer): Item[] =>
  pairsIn(listpackElements(bytes).filter((_, at) => at % 3 !== 2));

function textScore({ file }: RdbInput): Text {
  const length = file.byte();
  return stringToText(['nan', 'inf', '-inf'][length - 253] ?? file.view(length).toString('latin1'));
}

/** A module writes typed values, and then a zero. */
export function skipModuleData(input: RdbInput): void {
  for (let opcode = input.length(); opcode !== 0; opcode = input.length()) {
    if (opcode <= 2) input.length();
    else if (opcode <= 4) input.file.skip(opcode === 3 ? 4 : 8);
    else if (opcode === 5) input.skipString();
    else throw new Malformed('the data of a module is invalid');
  }
}

function skipConsumerGroup(input: RdbInput, version: number): void {
  const { file } = input;
  input.skipString();
  input.skipLengths(version >= 2 ? 3 : 2);
  input.repeat(() => {
    file.skip(streamIdBytes + 8);
    input.length();
  });
  input.repeat(() => {
    input.skipString();
    file.skip(version >= 3 ? 16 : 8);
    file.skip(input.length() * streamIdBytes);
  });
  if (version >= 5) file.skip(input.length() * streamIdBytes);
}

function skipStreamProducers(input: RdbInput): void {
  input.skipLengths(2);
  input.repeat(() => {
    input.skipString();
    input.repeat(() => {
      input.skipString();
      input.skipLengths(2);
    });
  });
  input.skipLengths(2);
}

function stream(version: number): ValueReader {
  return skipped((input) => {
    input.repeat(() => {
      input.skipString();
      input.skipString();
    });
    input.skipLengths(version >= 2 ? 8 : 3);
    input.repeat(() => {
      skipConsumerGroup(input, version);
    });
    if (version >= 4) skipStreamProducers(input);
  });
}

/** By the type's number in the file. */
export const redisValues: Readonly<Record<number, ValueReader>> = {
  0(input, keeps) {
    const value = fieldValue(input, keeps !== undefined);
    return value === undefined ? unread : { type: 'string', value };
  },
  1: listed('other', {}),
  2: listed('set', {}),
  3: listed('zset', { after: textScore }),
  4: listed('hash', { after: fieldValue }),
  5: listed('zset', { after: ({ file }) => stringToText(String(file.view(8).readDoubleLE())) }),
  7: skipped((input) => {
    input.length();
    skipModuleData(input);
  }),
  10: skipped((input) => {
    input.skipString();
  }),
  11: packed('set', (bytes) => members(intsetElements(bytes))),
  12: packed('zset', (bytes) => pairsIn(ziplistElements(bytes))),
  13: packed('hash', (bytes) => pairsIn(ziplistElements(bytes))),
  14: listed('other', {}),
  15: stream(1),
  16: packed('hash', (bytes) => pairsIn(listpackElements(bytes))),
  17: packed('zset', (bytes) => pairsIn(listpackElements(bytes))),
  18: listed('other', { before: (input) => input.length() }),
  19: stream(2),
  20: packed('set', (bytes) => members(listpackElements(bytes))),
  21: stream(3),
  24: afterExpiry(listed('hash', { before: (input) => input.length(), after: fieldValue })),
  25: afterExpiry(packed('hash', withoutTtls)),
  26: stream(4),
  27: stream(5),
};

/** Valkey 9 numbers its new types independently. */
export const valkeyValues: Readonly<Record<number, ValueReader>> = {
  ...Object.fromEntries(Object.entries(redisValues).filter(([type]) => Number(type) <= 21)),
  22: listed('hash', {
    after(input, isWanted) {
      const value = fieldValue(input, isWanted);
      input.epochMs();
      return value;
    },
  }),
};
