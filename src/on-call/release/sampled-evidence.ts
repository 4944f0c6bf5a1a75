/** Adds what a sample has shown to an inspected lock. Pure. */
import { known } from '../../base/domain/known.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import { renewingClients, withRequests } from '../../locks/model/requests.ts';
import type { RequestSample } from '../../locks/request-sampler.ts';
import { clientSentence } from '../reports/requests.ts';

/** The server does not show that the client which renews is the holder. */
export function withSample(detail: LockDetail, sample: RequestSample | undefined): LockDetail {
  if (sample === undefined) return detail;
  const lock = withRequests(detail, sample.requestsFor(detail));
  const [renewer] = renewingClients(lock.requests);
  if (renewer === undefined) return lock;
  const evidence = {
    name: 'sampled-renewal',
    source: "a sample of the server's commands",
    points: 'likely-alive',
    finding: known(clientSentence(renewer, sample.sampledMs)),
  } as const;
  return { ...lock, evidence: [evidence, ...lock.evidence] };
}
