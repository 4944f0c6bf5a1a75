/**
 * Restores the last fencing tokens from a recording, so that a restarted recorder detects tokens
 * that were rolled back while it was down.
 */
import { createLRU } from 'lru.min';
import type { Text } from '../../base/domain/text.ts';
import { isSameTarget } from '../../locks/lineage.ts';
import type { LastFence } from '../watch/observation.ts';
import { readRecording } from './read-recording.ts';
import type { RecordedLockLine } from './recording-schema.ts';

const maxLocks = 20_000;

/** The result is keyed by `lockKey`. Times are converted to the local monotonic clock. */
export async function knownFences(
  file: string,
  target: string,
  now: { readonly monotonicMs: number; readonly wallMs: number },
): Promise<ReadonlyMap<string, LastFence>> {
  const fences = createLRU<string, LastFence>({ max: maxLocks });
  // No line is retained, because a full recording would not fit in the memory of a service.
  await readRecording(file, (line) => {
    const { token, owner } = tokenIn(line) ?? {};
    if (token === undefined || !isSameTarget(line.target, target)) return false;
    const key = `${line.convention}\n${line.lock}`;
    const seenMs = now.monotonicMs - (now.wallMs - Date.parse(line.at));
    if (seenMs >= (fences.peek(key)?.seenMs ?? seenMs)) fences.set(key, { token, owner, seenMs });
    return false;
  });
  return new Map([...fences.entries()].reverse());
}

function tokenIn(
  line: RecordedLockLine,
): { readonly token: bigint | undefined; readonly owner: Text | undefined } | undefined {
  if (line.kind === 'seen') return { token: line.fence, owner: line.owners[0] };
  if (line.kind === 'freed') return { token: line.oldFence, owner: line.oldOwner };
  return 'fence' in line ? { token: line.fence, owner: line.owner } : undefined;
}
