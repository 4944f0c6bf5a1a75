/** Retries a busy lock with jitter, for conventions that have no queue. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Grant, Reply } from './protocol.ts';

const pollMs = { min: 20, spread: 60 } as const;

/**
 * Retries while the reply is `busy`, for up to `waitMs`. Each attempt is one request. An unknown
 * outcome stops the retries, because a later attempt could not determine who owns the grant.
 */
export async function pollWhileBusy(
  attempt: () => Promise<Reply<{ grant: Grant }>>,
  waitMs: number,
  random: () => number,
): Promise<Reply<{ grant: Grant }>> {
  const deadline = performance.now() + waitMs;
  for (;;) {
    const reply = await attempt();
    const leftMs = deadline - performance.now();
    if (reply.outcome !== 'fail' || reply.code !== 'busy' || leftMs <= 0) return reply;
    await sleep(Math.min(leftMs, pollMs.min + random() * pollMs.spread));
  }
}
