/** One reading of the transaction logs, which it divides into stretches without a missing transaction. */
import { basename } from 'node:path';
import { CutOff, FileCursor, Malformed } from '../../../base/platform/files/file-cursor.ts';
import { batchBytes, validTime } from '../../../locks/server-log/server-log.ts';
import { TxnReader, type LoggedTransaction } from './txn-reader.ts';
import type { WatchedPaths } from './watched-paths.ts';

export class LogStretch {
  readonly firstZxid: bigint;
  readonly fromMs: number;
  toMs: number;
  epoch: number;
  counter: number;

  constructor({ epoch, counter, timeMs }: TxnReader) {
    [this.epoch, this.counter, this.fromMs, this.toMs] = [epoch, counter, timeMs, timeMs];
    this.firstZxid = this.lastZxid;
  }

  get lastZxid(): bigint {
    return (BigInt(this.epoch) << 32n) | BigInt(this.counter);
  }

  /** Each new leader begins an epoch, and counts from 1. */
  placeOf({ epoch, counter }: TxnReader): 'next' | 'repeated' | 'after-gap' {
    if (epoch > this.epoch) return counter === 1 ? 'next' : 'after-gap';
    if (epoch < this.epoch || counter <= this.counter) return 'repeated';
    return counter === this.counter + 1 ? 'next' : 'after-gap';
  }
}

export interface LogVisitor {
  begin(stretch: LogStretch): void;
  visit(transaction: LoggedTransaction): void;
}

export class LogWalk {
  readonly stretches: LogStretch[] = [];
  readonly problems: string[] = [];
  readonly notes: string[] = [];
  /** Whether the last file was read to its end. */
  isWhole = true;
  readonly #watched: WatchedPaths;
  readonly #visitor: LogVisitor;
  #recordsLeft: number;
  #offset = 0;

  /** @param maxRecords ends a second reading where the first ended, although the log has grown */
  constructor(watched: WatchedPaths, visitor: LogVisitor, maxRecords = Number.MAX_SAFE_INTEGER) {
    this.#watched = watched;
    this.#visitor = visitor;
    this.#recordsLeft = maxRecords;
  }

  get records(): number {
    return Number.MAX_SAFE_INTEGER - this.#recordsLeft;
  }

  /** Pauses after each batch. */
  *read(paths: readonly string[]): Generator<void> {
    for (const path of paths) {
      const file = new FileCursor(path);
      [this.#offset, this.isWhole] = [0, true];
      try {
        const reader = new TxnReader(file, this.#watched);
        while (this.#readBatch(reader, file)) yield;
      } catch (error) {
        if (!(error instanceof CutOff || error instanceof Malformed)) throw error;
        this.#report(error, basename(path));
      } finally {
        file.close();
      }
    }
  }

  /** Returns false at the end of the file. */
  #readBatch(reader: TxnReader, file: FileCursor): boolean {
    for (const pauseAt = file.offset + batchBytes; file.offset < pauseAt;) {
      this.#offset = file.offset;
      if (this.#recordsLeft === 0 || !reader.next()) return false;
      if (validTime(reader.timeMs) === undefined) throw new Malformed('a time is invalid');
      const transaction = reader.decode();
      this.#recordsLeft -= 1;
      if (this.#advance(reader) && transaction !== undefined) this.#visitor.visit(transaction);
    }
    return true;
  }

  /** Returns false for a transaction that an earlier file has. */
  #advance(reader: TxnReader): boolean {
    const stretch = this.stretches.at(-1);
    const place = stretch?.placeOf(reader);
    if (place === 'repeated') return false;
    if (stretch === undefined || place === 'after-gap') {
      const next = new LogStretch(reader);
      this.stretches.push(next);
      this.#visitor.begin(next);
    } else {
      stretch.epoch = reader.epoch;
      stretch.counter = reader.counter;
      stretch.toMs = reader.timeMs;
    }
    return true;
  }

  /** A server that is killed also leaves an incomplete record. Any lost transaction shows as a gap. */
  #report(error: Error, name: string): void {
    if (error instanceof CutOff) {
      this.notes.push(
        `${name} is cut off or still being written: it ends with an incomplete record at byte ${this.#offset}`,
      );
      return;
    }
    this.isWhole = false;
    this.problems.push(
      `${name} is unreadable from byte ${this.#offset}: ${error.message}; the rest of that file is not read`,
    );
  }
}
