/** The file to which a test adds each finished trial. Unlike the report, it survives SIGKILL. */
import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../base/domain/json.ts';
import type { TestedSource } from '../../base/domain/provenance.ts';
import { readTextSync, writtenByPrograms } from '../../base/platform/files/bounded-text.ts';
import { sha256 } from './run-seal.ts';
import { withoutOutput } from '../../base/domain/quoted-output.ts';

export const trialLogName = 'finished-trials.jsonl';

/** The first line. */
export interface TrialLogHeader {
  readonly runId: string;
  readonly startedAt: string;
  /** A digest of the version of fencepost, the application file, the servers and the options. */
  readonly settings: string;
  /** Each invariant and fault under `tolerate`, which is no part of `settings`. */
  readonly tolerated?: readonly string[];
  readonly source: TestedSource;
}

export interface TrialLog {
  readonly folder: string;
  readonly header: TrialLogHeader;
  readonly entries: readonly unknown[];
}

const lineShape = z.object({ sha256: z.string(), value: z.unknown() });

export function startTrialLog(folder: string, header: TrialLogHeader): void {
  addToTrialLog(folder, header);
}

/** A trial that cannot be saved only runs again, so a failure of the disk is no error here. */
export function addToTrialLog(folder: string, value: object): void {
  try {
    appendFileSync(join(folder, trialLogName), `${lineOf(withoutOutput(value))}\n`, {
      mode: 0o600,
    });
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
  }
}

/**
 * Reads up to the first line that was cut off or changed.
 * @returns undefined if the run has no such file, or its header is not wanted
 */
export function readTrialLog(
  folder: string,
  isWanted: (header: TrialLogHeader) => boolean,
): TrialLog | undefined {
  const values = intactValues(join(folder, trialLogName));
  // Its digest shows that fencepost wrote it.
  const header = values.next().value as TrialLogHeader | undefined;
  if (header?.settings === undefined || !isWanted(header)) return undefined;
  return { folder, header, entries: [...values] };
}

function* intactValues(file: string): Generator<unknown, undefined> {
  const text = existsSync(file) ? readTextSync(file, writtenByPrograms) : '';
  for (const line of text.split('\n')) {
    const value = intactValue(line);
    if (value === undefined) return;
    yield value;
  }
}

/** A damaged line stays damaged, and loses its text. */
export function changeLoggedValue(line: string, change: (value: unknown) => unknown): string {
  const value = intactValue(line);
  return value === undefined ? '' : lineOf(change(value));
}

export function lineOf(value: unknown): string {
  return JSON.stringify({ sha256: sha256(JSON.stringify(value)), value });
}

export function intactValue(line: string): unknown {
  const { value, sha256: digest } = lineShape.safeParse(parseJson(line)).data ?? {};
  return value !== undefined && sha256(JSON.stringify(value)) === digest ? value : undefined;
}
