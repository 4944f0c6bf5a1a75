/** The clients that the sample at the start of `watch` has seen. */
import { schemaVersion } from '../../../base/platform/terminal/json.ts';
import type { LockRequests } from '../../../locks/model/requests.ts';
import { requestLines, type SampledRecord } from '../../reports/requests.ts';
import type { SampledLocks } from '../../triage/sampled-locks.ts';
import type { Memory } from '../../watch/observation.ts';

/** One client or more used a lock during the sample. */
export interface SampledLine {
  readonly schemaVersion: number;
  readonly at: string;
  readonly target: string;
  readonly kind: 'sampled';
  readonly text: string;
  readonly lock: string;
  readonly requests: LockRequests | undefined;
}

/** The records that clients kept asking for and that are not followed, and then the locks that had a client. */
export function sampledRecords(
  sampled: SampledLocks,
  target: number,
  { tracks }: Memory,
): readonly SampledRecord[] {
  const locks = [...tracks.values()]
    .map(({ snapshot }) => sampled.listed(snapshot, target))
    .filter(({ requests }) => (requests?.clients.length ?? 0) > 0)
    .map(({ ref, requests }) => ({ name: ref.name, requests }));
  return [...sampled.unlisted(target), ...locks];
}

export function sampledLine(target: string, { name, requests }: SampledRecord): SampledLine {
  const [at, text] = [new Date().toISOString(), requestLines(requests).join('; ')];
  return { schemaVersion, at, target, kind: 'sampled', text, lock: name, requests };
}
