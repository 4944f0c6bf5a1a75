/** Finds the summaries of one cluster in a recording. Every problem is only a warning. */
import { stat } from 'node:fs/promises';
import { FencepostError, systemCode, systemReason } from '../../../base/domain/errors.ts';
import { parseJson } from '../../../base/domain/json.ts';
import type { Text } from '../../../base/domain/text.ts';
import { isSameLineage, type ClusterIdentity } from '../../../locks/lineage.ts';
import { firstChars, olderFile } from '../recording-file.ts';
import { readEnds } from './file-ends.ts';
import { readSummary, summaryFiles } from './summary-files.ts';
import type { Summary } from './summary.ts';

export interface RecordingSource {
  readonly file: string;
  /** `problem` continues the words "the recording". `needsRecorder`: starting one would help. */
  readonly warn: (problem: string, needsRecorder: boolean) => void;
}

const checkedEndBytes = 16 * 1024;
/** Summarizing more events would slow a listing down. */
const maxListedEventBytes = 512 * 1024;
const otherCluster = 'is not used: it is of another cluster or database, or from before a restart';

/** @param name the only lock that the caller needs */
export async function loadSummaries(
  source: RecordingSource,
  cluster: ClusterIdentity,
  name: Text | undefined,
): Promise<readonly Summary[]> {
  try {
    const bytes = await checkEvents(source);
    const saved = await savedSummaries(source);
    if (saved.length > 0) return select(saved, cluster, source);
    if (bytes === 0 || (name === undefined && bytes > maxListedEventBytes)) {
      source.warn(`is not used: it ${bytes === 0 ? 'is empty' : 'has no summary'}`, true);
      return [];
    }
    const { summaryFromEvents } = await import('./from-events.ts');
    const summary = await summaryFromEvents(source.file, cluster, name);
    if (summary === undefined) return select([], cluster, source);
    source.warn('has no summary, so it shows no renewals and few hold times', true);
    return [summary];
  } catch (error) {
    const reason = error instanceof FencepostError ? error.message : systemReason(error);
    source.warn(`cannot be read: ${reason}`, systemCode(error, '') === 'ENOENT');
    return [];
  }
}

/** Returns the size of the events. */
async function checkEvents({ file, warn }: RecordingSource): Promise<number> {
  const older = await stat(olderFile(file)).catch(() => undefined);
  const { bytes, start, lastLines } = await readEnds(file, checkedEndBytes).catch(
    (error: unknown) => {
      // During a rotation, only the older file exists.
      if (older === undefined) throw error;
      return readEnds(olderFile(file), checkedEndBytes);
    },
  );
  if (!firstChars.startsWith(start.slice(0, firstChars.length)))
    throw new Error('it is damaged, or not a fencepost recording');
  if (lastLines.some((line) => line !== '' && parseJson(line) === undefined))
    warn('has damaged lines', false);
  return bytes + (older?.size ?? 0);
}

async function savedSummaries({ file, warn }: RecordingSource): Promise<readonly Summary[]> {
  const summaries = await Promise.all((await summaryFiles(file)).map(readSummary));
  if (summaries.includes(undefined)) warn('has a damaged summary', true);
  return summaries.filter((summary) => summary !== undefined);
}

function select(
  all: readonly Summary[],
  cluster: ClusterIdentity,
  { warn }: RecordingSource,
): readonly Summary[] {
  const own = all.filter((summary) => isSameLineage(summary.cluster, cluster));
  if (own.length === 0) warn(otherCluster, false);
  else if (own.every(({ savedMs, maxAgeMs }) => Date.now() - savedMs >= maxAgeMs))
    warn('is not current: its recorder has stopped, or cannot reach the target', true);
  return own;
}
