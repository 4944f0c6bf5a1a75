/** Opens a worker's connection to the lock service, before the scenario begins. */
import { TargetError } from '../../base/domain/errors.ts';
import type { LockClient, LockProtocol, ProtocolContext } from '../../chaos/protocol/protocol.ts';

const maxAttempts = 4;

/**
 * The request timeout is short, so that faults are noticed quickly. On a busy machine, workers that
 * start together can delay their proxies for longer than that. The runner has just reached the
 * service and no lock is held yet, so another attempt cannot affect a verdict.
 */
export async function openFirstConnection(
  protocol: LockProtocol,
  context: ProtocolContext,
): Promise<LockClient> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await protocol.connect(context);
    } catch (error) {
      if (!(error instanceof TargetError) || attempt === maxAttempts) throw error;
    }
  }
}
