/** Samples the server's commands during a release, to name the client that takes the lock. */
import { expectedError } from '../../base/domain/errors.ts';
import type { Backend } from '../../locks/backend.ts';
import type { LockRequests } from '../../locks/model/requests.ts';
import { maxSampleMs } from '../../locks/request-sampler.ts';
import type { ReleasePlan } from './plan.ts';

export interface ReleaseSample {
  /** Waits for its end. Undefined if it has failed, which must not affect the release. */
  requests(): Promise<LockRequests | undefined>;
  stop(): void;
}

/** For the last checks and the write. */
const marginMs = 500;

/** Resolves when the sample has begun. Undefined unless the plan has a sample of its own. */
export async function startSample(
  { requestSampler }: Backend,
  { detail }: ReleasePlan,
  verifyMs: number,
  signal: AbortSignal,
): Promise<ReleaseSample | undefined> {
  if (detail.requests === undefined || requestSampler?.seesGrants !== true) return undefined;
  const forMs = Math.min(maxSampleMs, Math.max(verifyMs, detail.requests.sampledMs) + marginMs);
  const stopped = new AbortController();
  return new Promise((resolve, reject) => {
    const started = (): void => {
      resolve({
        async requests() {
          const sample = await running;
          return sample instanceof Error ? undefined : sample.requestsFor(detail);
        },
        stop: () => {
          stopped.abort();
        },
      });
    };
    const running = requestSampler
      .run(forMs, AbortSignal.any([signal, stopped.signal]), started)
      .catch(expectedError);
    running.then(() => {
      resolve(undefined);
    }, reject);
  });
}
