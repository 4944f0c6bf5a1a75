/**
 * A persistent recursive watch (ZooKeeper 3.6 or later) on a dedicated session that sends pings and
 * holds no locks.
 */
import type { Target } from '../../../domain/target.ts';
import { attach } from './attach.ts';
import type { LeanConnection, WatchEvent } from './connection.ts';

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
  const connection = await attach({
    target,
    requestTimeoutMs,
    session: undefined,
    requestedTimeoutMs: sessionMs,
    lastZxid: 0n,
  });
  connection.onEvent(on.event);
  try {
    await connection.watchTree('/');
  } catch (error) {
    await close(connection);
    throw error;
  }
  const ping = setInterval(() => {
    // A failed ping closes the connection, which `onClosed` reports.
    connection.ping().catch(() => undefined);
  }, connection.sessionTimeoutMs / 3);
  const stop = (): void => void close(connection);
  connection.onClosed(() => {
    clearInterval(ping);
    signal.removeEventListener('abort', stop);
    if (!signal.aborted) on.lost();
  });
  if (signal.aborted) stop();
  else signal.addEventListener('abort', stop);
}

async function close(connection: LeanConnection): Promise<void> {
  // If this fails, the session times out.
  await connection.closeSession().catch(() => undefined);
  connection.drop('the watch has ended');
}
