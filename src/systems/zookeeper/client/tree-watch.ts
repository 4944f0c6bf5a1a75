/**
 * A persistent recursive watch (ZooKeeper 3.6 or later) on a dedicated session that sends pings and
 * holds no locks.
 */
import type { Target } from '../../../base/domain/target.ts';
import { attach } from './attach.ts';
import type { WatchEvent } from './connection.ts';

const sessionMs = 10_000;

/**
 * Resolves once the watch is set. It lasts until `signal` aborts or the connection is lost.
 * @throws {FencepostError} if no member accepts the session, or the watch is unsupported
 */
export async function watchTree(
  target: Target,
  requestTimeoutMs: number,
  on: { readonly event: (event: WatchEvent) => void; readonly lost: () => void },
  signal: AbortSignal,
): Promise<void> {
  const connection = await attach({ target, requestTimeoutMs, requestedTimeoutMs: sessionMs });
  connection.onEvent(on.event);
  try {
    await connection.watchTree('/');
  } catch (error) {
    await connection.close();
    throw error;
  }
  connection.keepAlive();
  const stop = (): void => void connection.close();
  connection.onClosed(() => {
    signal.removeEventListener('abort', stop);
    if (!signal.aborted) on.lost();
  });
  if (signal.aborted) stop();
  else signal.addEventListener('abort', stop);
}
