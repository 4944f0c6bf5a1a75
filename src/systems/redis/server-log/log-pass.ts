/** One reading of the append-only files from their start. */
import { basename } from 'node:path';
import { amount } from '../../../base/domain/amount.ts';
import { CutOff, Malformed, type FileCursor } from '../../../base/platform/files/file-cursor.ts';
import { batchBytes } from '../../../locks/server-log/server-log.ts';
import { AofReader, type LoggedCommand } from './aof-reader.ts';
import { hasSnapshot, isBaseFile } from './files.ts';
import type { LockReplay } from './lock-replay.ts';
import { RdbReader } from './rdb-reader.ts';
import { applyCommand } from './write-commands.ts';

export class LogPass {
  /** Epoch ms, rounded down to a second. */
  rewrittenAtMs: number | undefined;
  firstAnnotatedMs: number | undefined;
  /** Undefined if the last commands have no annotation. */
  annotatedMs: number | undefined;
  readonly problems: string[] = [];
  readonly notes: string[] = [];
  /** The file in which reading stopped early. */
  brokenFile: FileCursor | undefined;
  readonly #replay: LockReplay;
  /** Where the command or key that is being read begins. */
  #offset = 0;
  #isInSnapshot = false;

  constructor(replay: LockReplay) {
    this.#replay = replay;
  }

  /** Pauses after each batch. */
  *read(files: readonly FileCursor[]): Generator<void> {
    for (const [index, file] of files.entries()) {
      file.seek(0);
      const isBase = isBaseFile(file.path);
      try {
        this.#isInSnapshot = hasSnapshot(file);
        if (this.#isInSnapshot) yield* this.#readSnapshot(file);
        this.#isInSnapshot = false;
        yield* this.#readCommands(file, isBase);
      } catch (error) {
        if (!(error instanceof CutOff || error instanceof Malformed)) throw error;
        const isLast = files.slice(index + 1).every(({ sizeBytes }) => sizeBytes === 0);
        if (!this.#mayContinue(error, file, isBase, isLast)) break;
      }
      if (isBase) this.#replay.applySnapshot(this.rewrittenAtMs);
    }
    this.#replay.finish(this.annotatedMs, this.brokenFile === undefined);
  }

  *#readSnapshot(file: FileCursor): Generator<void> {
    const reader = new RdbReader(file, this.#replay.watched, this.#replay.keyspace);
    for (let pauseAt = batchBytes; !reader.isDone;) {
      this.#offset = file.offset;
      reader.next();
      this.rewrittenAtMs = reader.takenAtMs;
      if (file.offset < pauseAt) continue;
      pauseAt = file.offset + batchBytes;
      yield;
    }
    this.#replay.applySnapshot(this.rewrittenAtMs);
  }

  *#readCommands(file: FileCursor, isBase: boolean): Generator<void> {
    const reader = new AofReader(file, this.#replay.watched);
    const apply = isBase ? this.#load(reader) : this.#applyInTime(reader);
    while (file.has(1)) {
      for (const pauseAt = file.offset + batchBytes; file.offset < pauseAt && file.has(1);) {
        this.#offset = file.offset;
        const commands = reader.next();
        if (commands !== undefined) apply(commands);
        if (isBase) continue;
        this.annotatedMs = reader.annotatedMs;
        this.firstAnnotatedMs ??= reader.annotatedMs;
      }
      yield;
    }
  }

  /** Without `aof-use-rdb-preamble`, a base file has the commands that create each key. */
  #load(reader: AofReader): (commands: readonly LoggedCommand[]) => void {
    return (commands) => {
      this.rewrittenAtMs = reader.annotatedMs;
      for (const command of commands) applyCommand(this.#replay.keyspace, command);
    };
  }

  #applyInTime(reader: AofReader): (commands: readonly LoggedCommand[]) => void {
    return (commands) => {
      // After a restart, a server selects its database again, and may no longer write annotations.
      const [first] = commands;
      const isRestart =
        first?.name === 'SELECT' && Number(first.words[0]) === this.#replay.keyspace.selected;
      if (isRestart && !reader.isJustAnnotated) reader.annotatedMs = undefined;
      this.#replay.apply(commands, reader.annotatedMs);
    };
  }

  /** The increments are separate files, so they can be read without their base. */
  #mayContinue(error: Error, file: FileCursor, isBase: boolean, isLast: boolean): boolean {
    const name = basename(file.path);
    const leftBytes = file.sizeBytes - this.#offset;
    if (error instanceof CutOff && isLast && !isBase && !this.#isInSnapshot) {
      this.notes.push(
        `${name} is cut off or still being written: it ends with an incomplete command or transaction of ${amount(leftBytes, 'byte')}`,
      );
      return false;
    }
    const what = error instanceof CutOff ? 'it is cut off' : error.message;
    const effect = isBase
      ? 'earlier holders and counters may be missing'
      : 'the rest of the log is not read';
    this.problems.push(`${name} is unreadable from byte ${this.#offset}: ${what}; ${effect}`);
    if (isBase) this.#replay.keyspace.markIncomplete();
    else this.brokenFile = file;
    return isBase;
  }
}
