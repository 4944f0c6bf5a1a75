/** The checklist's folder of evidence: its audits, runs and tests. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename, join, dirname } from 'node:path';
import { noteOwnFile } from '../../../chaos/store/own-files.ts';
import type { SavedEvidence } from '../../checklist/evidence.ts';
import { readPlanSources, type PlanSource } from '../../../scenario-run/plan/plan-file.ts';
import { readMergedRuns } from '../../../chaos/shards/saved.ts';
import { readLockRecords } from '../../../chaos/store/lock-records.ts';
import { version } from '../../../cli/version.ts';
import { SourceChanges } from '../../../chaos/store/source-changes.ts';
import type { CodeScope } from '../../../base/domain/provenance.ts';
import { shippedScenarios } from '../../../base/platform/package-files.ts';
import type { StoredRun } from '../../../chaos/store/run-folder.ts';
import { countedRun, countedTest } from '../../../chaos/result/invariant-results.ts';
import type { ChaosResult } from '../../../chaos/result/result.ts';
import { findScheme } from '../../../base/domain/target.ts';
import { impossibleFaults } from '../../../chaos/services/server-faults.ts';
import {
  appSystems,
  chaosSystems,
  systemOf,
  targetKinds,
  urlSchemes,
} from '../../../systems/registry.ts';
import { readSavedAudits } from '../../file/saved-audit.ts';
import { makeFolder } from '../../../base/platform/files/make-folder.ts';
import { systemReason } from '../../../base/domain/errors.ts';
import { usage } from '../../../cli/runs/lab-options.ts';
import { testViolationPicture } from '../../../app-test/reports/document.ts';
import type { Picture } from '../../../base/reports/model.ts';
import { runViolationPicture } from '../../../scenario-run/reports/first-violation.ts';
import type { Io } from '../../../cli/io.ts';
import { writePrivateFile } from '../../../base/platform/files/private-file.ts';

/** Where `--collect` saves its audit. */
export function collectedAuditFile(runs: string): string {
  return join(runs, 'audit.json');
}

export async function readEvidence(
  runs: string,
  auditFiles: readonly string[],
  files: SavedEvidence['files'],
  scope?: CodeScope,
): Promise<SavedEvidence> {
  const collected = [collectedAuditFile(runs)].filter((file) => existsSync(file));
  const audits = (await Promise.all([...auditFiles, ...collected].map(readSavedAudits))).flat();
  const results = readMergedRuns(runs).flatMap(resultsOf);
  const changes = new SourceChanges(runs, scope);
  const appFiles = files.flatMap((one) => (one.isApplication ? realpathSync(one.file) : []));
  const codeChanges = new SourceChanges(runs, scope, appFiles);
  return {
    audits,
    results,
    lockRecords: readLockRecords(runs, version()),
    files,
    waivers: [],
    impossibleFaults: await impossibleFaultsIn(results),
    identify: identifySystem,
    changeSince: (source) => source && changes.since(source),
    codeChangeSince: (source) => codeChanges.since(source),
    coverageOf: (source) => changes.coverageOf(source),
    nowMs: Date.now(),
  };
}

async function impossibleFaultsIn(
  results: readonly ChaosResult[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const used = results.flatMap(({ cases }) => cases.flatMap(({ servers }) => servers.kind ?? []));
  const faults = new Map<string, readonly string[]>();
  for (const kind of new Set(used)) faults.set(kind, await impossibleFaultsOf(kind));
  return faults;
}

/** The faults that no servers of this kind can have. None if this version does not know the kind. */
export async function impossibleFaultsOf(name: string | undefined): Promise<readonly string[]> {
  const kind = targetKinds().find((one) => one === name);
  return kind === undefined ? [] : impossibleFaults(await appSystems(), await chaosSystems(), kind);
}

/** Reads the runs only if a page asks for a picture. */
export function violationPictures(runs: string): (runId: string) => Picture | undefined {
  let saved: readonly StoredRun[] | undefined;
  return (runId) => {
    saved ??= readMergedRuns(runs);
    const run = saved.find((one) => ('kind' in one ? one : one.report).runId === runId);
    return run && ('kind' in run ? testViolationPicture(run) : runViolationPicture(run.report));
  };
}

/** The example programs that ship with fencepost say nothing about the team's code. */
function resultsOf(run: StoredRun): readonly ChaosResult[] {
  if ('kind' in run)
    return run.origin?.example === false && run.outcome !== 'listed' ? [countedTest(run)] : [];
  const workers = readPlanSources(join(run.folder, 'plan.json')).filter(usesCustomWorker);
  return [
    countedRun(
      run.report,
      workers.map(({ name }) => name),
    ),
  ];
}

export const identifySystem: SavedEvidence['identify'] = (word) => {
  const kind = targetKinds().includes(word) ? word : findScheme(word, urlSchemes())?.scheme.kind;
  return kind === undefined ? undefined : { kind, system: systemOf(kind).title };
};

/** The example workers that ship with fencepost are not the team's program. */
export function usesCustomWorker({ name, text, folder }: PlanSource): boolean {
  if (folder === undefined) return false;
  const installations = [shippedScenarios, 'node_modules/fencepost/scenarios'];
  if (installations.some((path) => folder.includes(path) || text.includes(`${path}/workers/`)))
    return false;
  const example = join(shippedScenarios, `${basename(name)}.yaml`);
  return !existsSync(example) || readFileSync(example, 'utf8') !== text;
}

/** @throws {UsageError} `bad-out` */
export function saveInRuns(file: string, text: string, io: Io): void {
  try {
    makeFolder(dirname(file));
    writePrivateFile(file, io.redact?.(text) ?? text);
    noteOwnFile(file);
  } catch (cause) {
    throw usage(
      'bad-out',
      `cannot write "${file}": ${systemReason(cause)}`,
      'Choose another folder with --runs.',
    );
  }
}
