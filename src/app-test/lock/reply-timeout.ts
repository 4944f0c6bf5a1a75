/** Bounds the wait for a reply of the lock service. */
import { within } from '../../base/domain/deferred.ts';
import { TargetError } from '../../base/domain/errors.ts';
import type { Exchange } from '../traffic/trace.ts';
import { serviceTimeoutMs } from '../../chaos/services/services.ts';

/** An unanswered request would block every later read. */
export async function withinTimeout(reply: Promise<void>, { request }: Exchange): Promise<void> {
  const answered = reply.then(() => true);
  if (await within(answered, serviceTimeoutMs)) return;
  throw new TargetError(`the lock service did not answer ${request.text}`, {
    code: 'target-timeout',
    hint: 'check that the lock service is running and reachable, then repeat the run',
  });
}
