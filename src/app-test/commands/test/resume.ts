/** Finds the trials that earlier runs of the same code, file and settings have finished. */
import { SavedTrials, toleratedPairs } from '../../sweep/saved-trials.ts';
import type { TestRequest } from '../../sweep/test-state.ts';
import { sha256 } from '../../../chaos/store/run-seal.ts';
import { runFoldersIn } from '../../../chaos/store/saved-projects.ts';
import { isTestedFile } from '../../../chaos/store/tested-source.ts';
import {
  readTrialLog,
  startTrialLog,
  type TrialLogHeader,
} from '../../../chaos/store/trial-log.ts';
import { amount } from '../../../base/domain/amount.ts';
import type { Provenance } from '../../../base/domain/provenance.ts';
import { version } from '../../../cli/version.ts';
import { portableSpec } from './identity.ts';
import type { TestOptions } from './options.ts';

type Run = Pick<TestRequest, 'file' | 'lockSystem' | 'origin' | 'runId' | 'folder' | 'onNote'> & {
  readonly deployment: Provenance;
};

/**
 * Every test saves its trials, but only `checklist --collect` uses those of earlier runs.
 * @returns undefined if a change of the code could not be detected
 */
export function openSavedTrials(
  path: string,
  run: Run,
  options: TestOptions,
): SavedTrials | undefined {
  const { runId, folder, origin, file } = run;
  if (origin.source?.tree === undefined) return undefined;
  const settings = settingsDigest(run, options);
  const tolerated = toleratedPairs(file.tolerate);
  const isCurrent = options.collecting?.isCurrent;
  const counts = (earlier: TrialLogHeader): boolean =>
    earlier.settings === settings &&
    // A trial may have passed only because of an entry that was removed since.
    (earlier.tolerated ?? []).every((one) => tolerated.includes(one)) &&
    isTestedFile(earlier.source, path) &&
    isCurrent?.(earlier) === true;
  const folders = isCurrent === undefined ? [] : runFoldersIn(options.out);
  const saved = new SavedTrials(
    folder,
    folders.flatMap((one) => readTrialLog(one, counts) ?? []),
    file.tolerate,
  );
  const startedAt = new Date().toISOString();
  startTrialLog(folder, { runId, startedAt, settings, tolerated, source: origin.source });
  if (saved.earlierCount > 0)
    run.onNote?.(`continuing with the saved results of ${amount(saved.earlierCount, 'trial')}`);
  return saved;
}

/** The faults and the limits only select trials, so they are left out. A saved trial takes a new `tolerate`. */
function settingsDigest(
  { file, lockSystem, deployment: { place, target, source } }: Run,
  { primaryName, naturalExpiry, isolation }: TestOptions,
): string {
  const servers = [lockSystem, primaryName, place, target, source?.files, isolation];
  const spec = { ...portableSpec(file), tolerate: undefined };
  return sha256(JSON.stringify([version(), spec, servers, naturalExpiry]));
}
