/** Reads when locks were released by force. A listing has no time to verify the whole release log. */
import { parseJson } from '../../../base/domain/json.ts';
import { hasRemoved } from '../../release-log/forced-releases.ts';
import type { ReleaseMoment } from './earlier-holds.ts';
import { readEnds } from './file-ends.ts';

const maxBytes = 2 * 1024 * 1024;

/** A log that cannot be read has no releases. */
export async function forcedReleases(releaseLog: string): Promise<readonly ReleaseMoment[]> {
  const ends = await readEnds(releaseLog, maxBytes).catch(() => undefined);
  const byIntent = new Map<unknown, ReleaseMoment>();
  for (const line of ends?.lastLines ?? []) {
    const entry = line.includes('"kind":"outcome"') ? parseJson(line) : undefined;
    if (typeof entry !== 'object') continue;
    const { lock, at, outcome, intent = at }: Readonly<Record<string, unknown>> = { ...entry };
    if (hasRemoved({ outcome: String(outcome) }) && !byIntent.has(intent))
      byIntent.set(intent, { lock: String(lock), atMs: Date.parse(String(at)) });
  }
  return [...byIntent.values()];
}
