/** The time limit of a request. */
import { Interrupted } from '../../../base/domain/errors.ts';
import { requestTimeout, type ErrorContext } from './errors.ts';

/**
 * Runs `work` until the timeout or the caller's signal. Either one drops the connection, because
 * later requests would queue behind the unanswered one.
 */
export async function withDeadline<T>(
  work: () => Promise<T>,
  limit: {
    readonly drop: () => void;
    readonly timeoutMs: number;
    readonly at: ErrorContext;
    readonly signal?: AbortSignal;
  },
): Promise<T> {
  const { drop, timeoutMs, at, signal } = limit;
  let timer: NodeJS.Timeout | undefined;
  let lastTurn: NodeJS.Immediate | undefined;
  let onAbort: (() => void) | undefined;
  const cut = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      // After SIGCONT the timer is overdue, but the reply may be in the socket. Read it first.
      lastTurn = setImmediate(() => {
        reject(requestTimeout(timeoutMs, at));
        drop();
      });
    }, timeoutMs);
    onAbort = () => {
      reject(new Interrupted());
      drop();
    };
    signal?.addEventListener('abort', onAbort, { once: true });
  });
  try {
    return await Promise.race([work(), cut]);
  } finally {
    clearTimeout(timer);
    clearImmediate(lastTurn);
    if (onAbort !== undefined) signal?.removeEventListener('abort', onAbort);
  }
}
