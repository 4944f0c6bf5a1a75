/** Reads and writes run folders (plan, histories and report) and the `latest` link. */
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  existsSync,
  lstatSync,
  openSync,
  readdirSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../base/domain/json.ts';
import { writeLine } from '../../locks/history/format/write-history.ts';
import type { AppReport } from '../model/app-report.ts';
import type { History } from '../../locks/model/history-event.ts';
import { failedPath, systemReason, UsageError } from '../../base/domain/errors.ts';
import type { RunReport } from '../model/run-report.ts';
import type { ServerLog } from '../drivers/driver.ts';
import { migrateRunReport } from './migrate-run-report.ts';
import { migrateTestReport, type StoredTestReport } from './migrate-test-report.ts';
import { isRunLink, runMark } from './own-folders.ts';
import { reportPieces } from './report-pieces.ts';
import { checkSeal, unsealAppReport, type Sealed } from './run-seal.ts';
import { readTextSync, writtenByPrograms } from '../../base/platform/files/bounded-text.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import { toJsonText } from '../../base/platform/terminal/json.ts';
import { redactor } from '../../base/domain/redactor.ts';

/** Returns a new run ID. IDs sort by time. */
export function newRunId(now: Date): string {
  const stamp = now.toISOString().replace(/[-:]/g, '').replace('T', '-').slice(0, 15);
  return `${stamp}-${randomBytes(2).toString('hex')}`;
}

/** Makes `OUT/RUN_ID`. @throws {UsageError} `bad-out` */
export function makeRunFolder(out: string, runId: string): string {
  const folder = join(out, runId);
  try {
    // Several users may share the parent.
    makeFolder(out);
    writeRunFile(folder, runMark.name, runMark.text);
  } catch (cause) {
    throw new UsageError(`cannot write the run's folder "${folder}": ${systemReason(cause)}`, {
      code: 'bad-out',
      hint: 'choose another folder with --out',
      cause,
    });
  }
  return folder;
}

/**
 * Points `OUT/latest` to a finished run. The replacement is atomic, so concurrent runs always leave
 * a link.
 * @returns false if `latest` is something else than a link to a run, and therefore stays
 * @throws {Error} a file system error
 */
export function pointLatest(folder: string): boolean {
  const [out, runId] = [dirname(folder), basename(folder)];
  const latest = join(out, 'latest');
  if (lstatSync(latest, { throwIfNoEntry: false }) !== undefined && !isRunLink(latest))
    return false;
  const draft = join(out, `.latest-${runId}`);
  symlinkSync(runId, draft);
  renameSync(draft, latest);
  return true;
}

/** Writes a file of the run, creating parent folders as needed. Only this user can read them. */
export function writeRunFile(folder: string, name: string, text: string): void {
  const file = join(folder, name);
  makeFolder(dirname(file), 0o700);
  writeFileSync(file, text, { mode: 0o600 });
}

/** Writes the `run.json` of a run of scenarios, without its whole text in memory. */
export function writeRunReport(folder: string, report: RunReport): void {
  makeFolder(folder, 0o700);
  const descriptor = openSync(join(folder, 'run.json'), 'w', 0o600);
  try {
    for (const piece of reportPieces(report, toJsonText)) writeFileSync(descriptor, piece);
    writeFileSync(descriptor, '\n');
  } finally {
    closeSync(descriptor);
  }
}

const logBytes = 1024 ** 2;

/**
 * Copies the last megabyte of each server's log to `name/logs`. Skips logs that are missing or
 * cannot be written, because no verdict depends on them.
 */
export function keepLogs(folder: string, name: string, logs: readonly ServerLog[]): void {
  for (const { name: server, file } of logs) {
    const tail = readTail(file, logBytes);
    if (tail === undefined) continue;
    try {
      writeRunFile(folder, `${name}/logs/${server}.log`, redactor.text(tail));
    } catch (error) {
      if (failedPath(error) === undefined) throw error;
    }
  }
}

function readTail(file: string, bytes: number): string | undefined {
  const whole = readText(file);
  if (whole === undefined || whole.length <= bytes) return whole;
  return `… ${whole.length - bytes} characters omitted\n${whole.slice(-bytes)}`;
}

/** Returns the fault events, one per line. */
export function faultLines({ events }: History): string {
  return events
    .filter(({ kind }) => kind === 'fault')
    .map(writeLine)
    .join('');
}

export interface FinishedRun {
  readonly folder: string;
  readonly report: RunReport;
}

export type StoredRun = FinishedRun | AppReport;

/** @param run a run's folder or a file in it, its id under `out`, or `latest` */
export function findRunFolder(run: string, out: string): string | undefined {
  return [join(out, run), run, ...(existsSync(run) ? [dirname(run)] : [])].find(
    (folder) => readText(join(folder, 'run.json')) !== undefined,
  );
}

const appReportHeader = z.object({ kind: z.literal('application'), schemaVersion: z.literal(1) });

/** The seal verifies the other fields. */
function isAppReport(json: unknown): json is Sealed<StoredTestReport> {
  return appReportHeader.safeParse(json).success;
}

const runReportHeader = z.object({
  schemaVersion: z.literal(1),
  planHash: z.string(),
  cells: z.array(z.unknown()),
});

/** The seal verifies the other fields. */
function isRunReport(json: unknown): json is RunReport {
  return runReportHeader.safeParse(json).success;
}

function noRun(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'no-run', hint });
}

/**
 * Reads the report of a finished run and verifies its digests.
 * @param run a run's folder or a file in it, its ID under `out`, or `latest`
 * @throws {UsageError} `no-run`
 * @throws {EvidenceLost} `run-changed` if a file is missing or modified
 */
export function readRun(run: string, out: string): StoredRun {
  const folder = findRunFolder(run, out);
  if (folder !== undefined) {
    const json = readReportJson(folder);
    if (isAppReport(json)) return migrateTestReport(unsealAppReport(json, folder));
    if (isRunReport(json)) {
      checkSeal(folder, json);
      return { folder, report: migrateRunReport(json) };
    }
    const message = `"${join(folder, 'run.json')}" is not a valid fencepost run report`;
    throw noRun(message, 'restore the file, or repeat the run');
  }
  const begun = [join(out, run), run].find((place) => existsSync(join(place, 'plan.json')));
  if (begun !== undefined) {
    const hint = 'a killed run has no report; `fencepost heal` undoes its faults';
    throw noRun(`the run in "${begun}" is still running, or was killed`, hint);
  }
  const hint = `specify a run folder, a run ID in ${out}, or latest`;
  throw noRun(`there is no finished run "${run}"`, hint);
}

/**
 * Returns the finished runs in `out`, or none if it does not exist.
 * @throws as `readRun`
 */
export function readRuns(out: string): readonly StoredRun[] {
  return subfolders(out)
    .filter((name) => existsSync(join(out, name, 'run.json')))
    .map((name) => readRun(name, out));
}

/** The run folders of shards, at most `depth` levels below `parent`. */
export function shardFolders(parent: string, depth: number): readonly string[] {
  if (depth === 0) return [];
  return subfolders(parent).flatMap((name) => {
    const folder = join(parent, name);
    const json = readReportJson(folder);
    if (typeof json !== 'object' || json === null) return shardFolders(folder, depth - 1);
    return 'shard' in json ? [folder] : [];
  });
}

/** Artifact stores replace the `latest` link with a copy, which is not another run. */
function subfolders(parent: string): readonly string[] {
  if (!existsSync(`${parent}/.`)) return [];
  const names = readdirSync(parent, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name);
  return names.filter((name) => name !== 'latest' || names.length === 1);
}

function readText(file: string): string | undefined {
  try {
    return readTextSync(file, writtenByPrograms);
  } catch {
    // The caller skips this file.
    return undefined;
  }
}

/** Undefined if the report is missing or is not JSON. */
function readReportJson(folder: string): unknown {
  return parseJson(readText(join(folder, 'run.json')) ?? '');
}
