/** Bounds the wait for a reply of the lock service. */
import { TargetError } from '../../base/domain/errors.ts';
import type { Exchange } from '../traffic/trace.ts';
import { serviceTimeoutMs } from '../../chaos/services/services.ts';

/** An unanswered request would block every later read. */
export function withinTimeout(reply: Promise<void>, { request }: Exchange): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(
        new TargetError(`the lock service did not answer ${request.text}`, {
          code: 'target-timeout',
          hint: 'check that the lock service is running and reachable, then repeat the run',
        }),
      );
    }, serviceTimeoutMs).unref();
    void reply.then(resolve, reject).finally(() => {
      clearTimeout(timer);
    });
  });
}
