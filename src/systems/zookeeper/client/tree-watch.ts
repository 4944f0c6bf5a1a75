/**
 * Every change below a node, by one watch that stays until its session ends (ZooKeeper 3.6 and later),
 * on a session of its own: it holds nothing, and keeps itself alive.
 */
import type { Target } from '../../../domain/target.ts';
import { attach } from './lean-attach.ts';
import type { LeanConnection, WatchEvent } from './lean-connection.ts';

const sessionMs = 10_000;

/**
 * Resolves when it watches; until `signal` is aborted or it is lost.
 * @throws {FencepostError} no member takes us, or this server has no such watch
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
    wishMs: sessionMs,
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
    // One that fails ends the connection, and that is reported.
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
  // Without an answer the session ends by itself.
  await connection.closeSession().catch(() => undefined);
  connection.drop('the watch has ended');
}
