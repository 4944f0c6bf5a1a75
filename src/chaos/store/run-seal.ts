/**
 * What ties a stored run together: digests of the plan and of every history and fault log, and one of
 * the report itself. It shows that nothing was lost, cut or mixed up since; who wants to deceive can
 * make digests, too.
 */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { EvidenceLost } from '../../domain/errors.ts';
import type { RunFile, RunReport } from '../../domain/run/run-report.ts';
import { runReportShape } from './run-report-schema.ts';

/** The files of a run that its report was made from, relative to the run's folder. */
function filesOf({ cells }: RunReport): readonly string[] {
  const executions = cells.flatMap(({ main, controls }) => [
    main,
    ...controls.map(({ arm: execution }) => execution),
  ]);
  const folders = executions.flatMap((execution) =>
    execution === undefined ? [] : [execution.folder],
  );
  return [
    'plan.json',
    ...folders.flatMap((folder) => [`${folder}/history.jsonl`, `${folder}/faults.jsonl`]),
  ];
}

/** The report with the digests of its files as they are in `folder`, and its own. */
export function sealRun(folder: string, report: RunReport): RunReport {
  const files = filesOf(report).map((path): RunFile => {
    const bytes = readFileSync(join(folder, path));
    return { path, bytes: bytes.length, sha256: sha256(bytes) };
  });
  return { ...report, seal: { files, report: digestOf(report) } };
}

/**
 * Whether the files in `folder` and the report are as they were when the run ended.
 * @throws {EvidenceLost} on the first that is not, or when the run was stored without digests
 */
export function checkSeal(folder: string, report: RunReport): void {
  const { seal } = report;
  if (seal === undefined) throw lost(`${folder} has no digests of its files`);
  if (digestOf(report) !== seal.report) {
    throw lost(`${join(folder, 'run.json')} was modified after the run`);
  }
  for (const path of filesOf(report)) {
    const file = join(folder, path);
    const then = seal.files.find((one) => one.path === path);
    if (then === undefined) throw lost(`${folder} has no digest of ${path}`);
    const size = sizeOf(file);
    if (size === undefined) throw lost(`${file} is missing`);
    if (size !== then.bytes) {
      throw lost(`${file} has ${size} bytes and had ${then.bytes} when the run ended`);
    }
    const bytes = readOrUndefined(file);
    if (bytes === undefined || sha256(bytes) !== then.sha256)
      throw lost(`${file} was modified after the run`);
  }
}

function lost(what: string): EvidenceLost {
  return new EvidenceLost(`${what}: the run's results cannot be trusted`, {
    code: 'run-changed',
    hint: 'repeat the run, or restore its files; `fencepost check FILE` checks a single history',
    definite: true,
  });
}

/** Of all but the seal, in the order of the schema. */
function digestOf(report: RunReport): string {
  return sha256(JSON.stringify(runReportShape.parse({ ...report, seal: undefined })));
}

export function sha256(bytes: Uint8Array | string): string {
  return createHash('sha256').update(bytes).digest('hex');
}

/** Undefined where there is no regular file: a device may have no end. */
function sizeOf(file: string): number | undefined {
  const found = statSync(file, { throwIfNoEntry: false });
  return found?.isFile() === true ? found.size : undefined;
}

function readOrUndefined(file: string): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    // Whatever the reason: it cannot be shown.
    return undefined;
  }
}
