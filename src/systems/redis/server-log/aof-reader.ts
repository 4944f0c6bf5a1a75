/**
 * Reads the commands of an append-only file: RESP arrays, and `#TS:` lines with the time in seconds.
 * A transaction is scanned first, and decoded only if it can change a watched key.
 */
import { bytesToText, type Text } from '../../../base/domain/text.ts';
import { CutOff, Malformed, type FileCursor } from '../../../base/platform/files/file-cursor.ts';
import { validTime } from '../../../locks/server-log/server-log.ts';
import { maxValueBytes, type WatchedKeys } from './watched-keys.ts';

/** The name is in upper case. */
export interface LoggedCommand {
  readonly name: string;
  readonly words: readonly Text[];
}

/** `global` commands name no key, but change the database. `counting` ones may issue a fencing token. */
type CommandKind = 'multi' | 'exec' | 'global' | 'counting' | 'watched' | 'other';

const [star, dollar, numberSign] = Buffer.from('*$#');
const [carriageReturn, lineFeed, zero] = [13, 10, 48];
const maxLengthLineBytes = 16;
const maxAnnotationBytes = 1024;

/** A command is told by its first four letters, read as one number. */
const lowerCase = 0x20202020;
const [mult, exec, sele, swap, flus, incr, hinc] = 'mult exec sele swap flus incr hinc'
  .split(' ')
  .map((letters) => Buffer.from(letters).readInt32LE());

export class AofReader {
  /** The last annotation, in epoch ms. */
  annotatedMs: number | undefined;
  /** Whether the last command or transaction had an annotation of its own. */
  isJustAnnotated = false;
  readonly #file: FileCursor;
  readonly #watched: WatchedKeys;

  constructor(file: FileCursor, watched: WatchedKeys) {
    this.#file = file;
    this.#watched = watched;
  }

  /**
   * Reads one command, or one transaction with its MULTI and EXEC.
   * @returns its commands that can matter, or undefined if none does
   * @throws {CutOff | Malformed}
   */
  next(): readonly LoggedCommand[] | undefined {
    const file = this.#file;
    this.isJustAnnotated = false;
    this.#readAnnotations();
    if (!file.has(1)) return undefined;
    const start = file.offset;
    let kind = this.#scanCommand();
    if (kind !== 'multi') return matters(kind) ? [this.#decodeAt(start)] : undefined;
    const starts: number[] = [];
    let isRelevant = false;
    while (kind !== 'exec') {
      this.#readAnnotations();
      const offset = file.offset;
      kind = this.#scanCommand();
      if (kind === 'multi') throw new Malformed('a transaction has no EXEC');
      isRelevant ||= matters(kind);
      if (matters(kind) || kind === 'counting') starts.push(offset);
    }
    if (!isRelevant) return undefined;
    const end = file.offset;
    const commands = starts.map((offset) => this.#decodeAt(offset));
    file.seek(end);
    return commands;
  }

  #readAnnotations(): void {
    const file = this.#file;
    while (file.has(1) && file.bytes[file.at] === numberSign) {
      const isWhole = file.has(maxAnnotationBytes);
      const length = file.bytes.subarray(file.at, file.end).indexOf(lineFeed) + 1;
      if (length === 0) throw isWhole ? new Malformed('an annotation has no end') : new CutOff();
      const [, seconds] = /^#TS:(\d+)\r\n$/.exec(file.view(length).toString('latin1')) ?? [];
      this.annotatedMs = validTime(Number(seconds) * 1000);
      this.isJustAnnotated = true;
    }
  }

  #scanCommand(): CommandKind {
    const file = this.#file;
    const count = this.#readLength(star);
    if (count === 0) throw new Malformed('a command is empty');
    let kind: CommandKind = 'other';
    for (let index = 0; index < count; index += 1) {
      const length = this.#readLength(dollar);
      if (index === 0) kind = length >= 4 && file.has(4) ? kindAt(file, length) : 'other';
      else if (this.#watched.hasLength(length) && this.#isWatchedKey(length)) kind = 'watched';
      file.skip(length);
      this.#readLineEnd();
    }
    return kind;
  }

  #isWatchedKey(length: number): boolean {
    const file = this.#file;
    return file.has(length) && this.#watched.isAt(file.bytes, file.at, length);
  }

  #decodeAt(offset: number): LoggedCommand {
    const file = this.#file;
    file.seek(offset);
    const words: Text[] = [];
    for (let left = this.#readLength(star); left > 0; left -= 1) {
      const length = this.#readLength(dollar);
      const kept = Math.min(length, maxValueBytes);
      words.push(bytesToText(file.view(kept)));
      file.skip(length - kept + 2);
    }
    return { name: words.shift()?.toUpperCase() ?? '', words };
  }

  /** Reads a line such as `*3` or `$12`. */
  #readLength(marker: number | undefined): number {
    const file = this.#file;
    file.has(maxLengthLineBytes);
    const { bytes, at: start } = file;
    const end = Math.min(file.end, start + maxLengthLineBytes - 2);
    if (start === end) throw new CutOff();
    if (bytes[start] !== marker) throw new Malformed('the bytes are not a command');
    let [at, length] = [start + 1, 0];
    for (; at < end; at += 1) {
      const digit = (bytes[at] ?? 0) - zero;
      if (digit < 0 || digit > 9) break;
      length = length * 10 + digit;
    }
    file.at = at;
    this.#readLineEnd();
    if (at === start + 1) throw new Malformed('a length is missing');
    return length;
  }

  #readLineEnd(): void {
    const at = this.#file.take(2);
    const { bytes } = this.#file;
    if (bytes[at] !== carriageReturn || bytes[at + 1] !== lineFeed)
      throw new Malformed('a line of a command has no end');
  }
}

function matters(kind: CommandKind): boolean {
  return kind === 'watched' || kind === 'global';
}

function kindAt({ bytes, at }: FileCursor, length: number): CommandKind {
  const letters = bytes.readInt32LE(at) | lowerCase;
  if (letters === mult && length === 'multi'.length) return 'multi';
  if (letters === exec && length === 'exec'.length) return 'exec';
  if (letters === sele || letters === swap || letters === flus) return 'global';
  return letters === incr || letters === hinc ? 'counting' : 'other';
}
