/**
 * The seal of a saved run contains digests of its plan, histories, fault logs and report. That of an
 * application test covers its report. A seal detects lost, truncated or swapped files, but not
 * deliberate forgery.
 */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { EvidenceLost } from '../../base/domain/errors.ts';
import type { AppReport } from '../model/app-report.ts';
import type { RunFile, RunReport } from '../model/run-report.ts';
import type { StoredTestReport } from './migrate-test-report.ts';
import { reportPieces } from './report-pieces.ts';

/** The files of a run that its report was made from, relative to the run's folder. */
function filesOf({ cells }: RunReport): readonly string[] {
  const executions = cells.flatMap(({ main, controls }) => [
    main,
    ...controls.map(({ arm: execution }) => execution),
  ]);
  const folders = executions.flatMap((execution) => execution?.folder ?? []);
  return [
    'plan.json',
    ...[...new Set(folders)].flatMap((folder) => [
      `${folder}/history.jsonl`,
      `${folder}/faults.jsonl`,
    ]),
  ];
}

/** Adds the digests of the report and of its files in `folder`. */
export function sealRun(folder: string, report: RunReport): RunReport {
  const files = filesOf(report).map((path): RunFile => {
    const bytes = readFileSync(join(folder, path));
    return { path, bytes: bytes.length, sha256: sha256(bytes) };
  });
  return { ...report, seal: { files, report: digestOf(report) } };
}

/**
 * Verifies that the report and its files have not changed since the run ended.
 * @throws {EvidenceLost} at the first mismatch, or if the run has no digests
 */
export function checkSeal(folder: string, report: RunReport): void {
  const { seal } = report;
  if (seal === undefined) throw lost(`${folder} contains no checksums of the run's files`);
  if (digestOf(report) !== seal.report) throw modified(join(folder, 'run.json'));
  for (const path of filesOf(report)) {
    const file = join(folder, path);
    const then = seal.files.find((one) => one.path === path);
    if (then === undefined) throw lost(`${folder} contains no checksum of ${path}`);
    const size = sizeOf(file);
    if (size === undefined) throw lost(`${file} is missing`);
    if (size !== then.bytes) {
      throw lost(`${file} has ${size} bytes and had ${then.bytes} when the run ended`);
    }
    const bytes = readOrUndefined(file);
    if (bytes === undefined || sha256(bytes) !== then.sha256) throw modified(file);
  }
}

export type Sealed<Report> = Report & { readonly seal?: { readonly report: string } };

export function sealAppReport(report: AppReport): Sealed<AppReport> {
  return { ...report, seal: { report: sha256(JSON.stringify(report)) } };
}

/** @throws {EvidenceLost} `run-changed` */
export function unsealAppReport(
  { seal, ...report }: Sealed<StoredTestReport>,
  folder: string,
): StoredTestReport {
  if (seal?.report === sha256(JSON.stringify(report))) return report;
  throw modified(join(folder, 'run.json'), 'Restore the file, or run the test again.');
}

function modified(file: string, hint?: string): EvidenceLost {
  return lost(`${file} was modified after the run`, hint);
}

function lost(
  what: string,
  hint = 'repeat the run, or restore its files; `fencepost check FILE` checks a single history',
): EvidenceLost {
  return new EvidenceLost(`${what}: the run's results cannot be trusted`, {
    code: 'run-changed',
    hint,
    definite: true,
  });
}

/** Hashes all fields except the seal, in the order in which they are written. */
function digestOf(report: RunReport): string {
  const hash = createHash('sha256');
  for (const piece of reportPieces({ ...report, seal: undefined }, JSON.stringify))
    hash.update(piece);
  return hash.digest('hex');
}

export function sha256(bytes: Uint8Array | string): string {
  return createHash('sha256').update(bytes).digest('hex');
}

/** Undefined unless it is a regular file, because reading a device may never end. */
function sizeOf(file: string): number | undefined {
  const found = statSync(file, { throwIfNoEntry: false });
  return found?.isFile() === true ? found.size : undefined;
}

function readOrUndefined(file: string): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    // An unreadable file cannot be verified.
    return undefined;
  }
}
