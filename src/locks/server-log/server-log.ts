/** The past grants of a lock, read from the files in which its server logs every write. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { ConventionOptions } from '../conventions/convention-set.ts';
import type { FenceRecord } from '../model/fence.ts';
import type { LockRef } from '../model/lock.ts';

export interface ServerLogFormat {
  /** What a user must pass, such as `Redis's appendonlydir`. */
  readonly description: string;
  /** Returns undefined if `path` is neither a log of this system nor a folder with one. */
  open(path: string, ref: LockRef, options: ConventionOptions): OpenedLog | undefined;
}

export interface OpenedLog {
  /** The grants, oldest first, in batches. Each batch is a short step of the work, and may be empty. */
  readonly batches: Iterable<readonly FenceRecord[]>;
  /** Final when `batches` has ended. */
  coverage(): LogCoverage;
}

export interface LogCoverage {
  readonly files: readonly string[];
  /** RFC 3339, by the server's clock. Undefined if the log has no such time. */
  readonly from: string | undefined;
  readonly to: string | undefined;
  /** The period in words, such as `from … to …`. */
  readonly period: string;
  /** Why grants of that period may be missing or wrong. */
  readonly problems: readonly string[];
  readonly notes: readonly string[];
}

export const serverLogSource = 'server log';

/** The amount of a log that is read for one batch. */
export const batchBytes = 256 * 1024;

/** Lets timers and signals run between the batches. */
export async function* recordsOf(log: OpenedLog, signal: AbortSignal): AsyncGenerator<FenceRecord> {
  for (const batch of log.batches) {
    for (const record of batch) yield record;
    await setImmediate();
    signal.throwIfAborted();
  }
}

/** The regular files in a folder. Empty if `path` is no folder. */
export function filesIn(path: string): readonly string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [];
  const isFile = (file: string): boolean =>
    statSync(file, { throwIfNoEntry: false })?.isFile() === true;
  return readdirSync(path)
    .map((name) => join(path, name))
    .filter(isFile);
}

export function isoTime(epochMs: number): string;
export function isoTime(epochMs: number | undefined): string | undefined;
export function isoTime(epochMs: number | undefined): string | undefined {
  return epochMs === undefined ? undefined : new Date(epochMs).toISOString();
}

/** A time in a log is untrusted. Returns undefined unless it lies between the years 1970 and 9999. */
export function validTime(epochMs: number): number | undefined {
  return epochMs >= 0 && epochMs < 253_402_300_800_000 ? epochMs : undefined;
}
