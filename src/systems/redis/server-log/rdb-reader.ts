/** Loads the watched keys from the RDB snapshot with which an append-only log begins. */
import { bytesToText, type Text } from '../../../base/domain/text.ts';
import { Malformed, type FileCursor } from '../../../base/platform/files/file-cursor.ts';
import { validTime } from '../../../locks/server-log/server-log.ts';
import type { Keyspace } from './keyspace.ts';
import { RdbInput } from './rdb-input.ts';
import { redisValues, skipModuleData, valkeyValues, type ValueReader } from './rdb-values.ts';
import type { WatchedKeys } from './watched-keys.ts';

const opcodes = {
  slotInfo: 244,
  function: 245,
  moduleData: 247,
  idleTime: 248,
  frequency: 249,
  property: 250,
  sizes: 251,
  expiryMs: 252,
  database: 254,
  end: 255,
} as const;

const headerBytes = 9;
const checksumBytes = 8;
const isShort = (length: number): boolean => length <= 32;

export class RdbReader {
  /** When the snapshot was taken, in epoch ms, rounded down to a second. */
  takenAtMs: number | undefined;
  isDone = false;
  readonly #input: RdbInput;
  readonly #watched: WatchedKeys;
  readonly #keyspace: Keyspace;
  readonly #values: Readonly<Record<number, ValueReader>>;
  #database = 0;
  #expiresAtMs: number | undefined;

  constructor(file: FileCursor, watched: WatchedKeys, keyspace: Keyspace) {
    this.#values = file.startsWith('VALKEY') ? valkeyValues : redisValues;
    this.#input = new RdbInput(file);
    this.#watched = watched;
    this.#keyspace = keyspace;
  }

  /** Reads one key or one piece of metadata. @throws {CutOff | Malformed} */
  next(): void {
    const { file } = this.#input;
    if (file.offset === 0) file.skip(headerBytes);
    const type = file.byte();
    try {
      if (type >= opcodes.slotInfo) this.#readMetadata(type);
      else this.#readKey(type);
    } catch (error) {
      throw error instanceof RangeError ? new Malformed('a compact value is invalid') : error;
    }
  }

  #readMetadata(opcode: number): void {
    const input = this.#input;
    if (opcode === opcodes.expiryMs) this.#expiresAtMs = validTime(input.epochMs());
    else if (opcode === opcodes.database) this.#database = input.length();
    else if (opcode === opcodes.property) this.#readProperty();
    else if (opcode === opcodes.end) {
      input.file.skip(checksumBytes);
      this.isDone = true;
    } else skipMetadata(input, opcode);
  }

  #readProperty(): void {
    const name = this.#input.string(isShort)?.toString();
    const value = this.#input.string(isShort)?.toString();
    if (name === 'ctime') this.takenAtMs = validTime(Number(value) * 1000);
  }

  #readKey(type: number): void {
    const read = this.#values[type];
    if (read === undefined) throw unknownType(type);
    const key = this.#watchedKey();
    const expiresAtMs = this.#expiresAtMs;
    this.#expiresAtMs = undefined;
    if (key === undefined) {
      read(this.#input, undefined);
      return;
    }
    const stored = read(this.#input, (field) => this.#watched.has({ key, field }));
    if (stored.items?.size !== 0)
      this.#keyspace.database(this.#database).set(key, { ...stored, expiresAtMs });
  }

  #watchedKey(): Text | undefined {
    const watched = this.#watched;
    const bytes = this.#input.string((length) => watched.hasLength(length));
    const isWatched = bytes !== undefined && watched.isAt(bytes, 0, bytes.length);
    return isWatched ? bytesToText(bytes) : undefined;
  }
}

function skipMetadata(input: RdbInput, opcode: number): void {
  if (opcode === opcodes.slotInfo) input.skipLengths(3);
  else if (opcode === opcodes.function) input.skipString();
  else if (opcode === opcodes.idleTime) input.length();
  else if (opcode === opcodes.frequency) input.file.skip(1);
  else if (opcode === opcodes.sizes) input.skipLengths(2);
  else if (opcode === opcodes.moduleData) {
    input.skipLengths(3);
    skipModuleData(input);
  } else throw unknownType(opcode);
}

function unknownType(type: number): Malformed {
  return new Malformed(`the snapshot has a value of the unknown type ${type}`);
}
