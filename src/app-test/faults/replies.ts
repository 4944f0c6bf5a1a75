/** Recognizes the reply at which a fault is injected, and shows that its request was executed. */
import type { Evidence } from '../../domain/lock/evidence.ts';
import type { PausePoint } from '../../domain/run/app-report.ts';
import { pointOf, type Exchange } from '../instance/trace.ts';

/** On several servers, this is the reply that completes the majority of an acquire or a release. */
export function isReplyAt({ id, lockEffect }: PausePoint, exchange: Exchange): boolean {
  const operation = exchange.original ?? exchange;
  if (pointOf(operation).id !== id) return false;
  return lockEffect === undefined || lockEffect === 'renew' || operation.lockEffect === lockEffect;
}

export function executedEvidence({ channel, request, reply }: Exchange): Evidence {
  return {
    source: 'proxies',
    fact:
      reply === undefined
        ? `"${channel}" closed the connection without answering ${request.text}`
        : `"${channel}" answered ${request.text} (${reply.text})`,
    proves: 'the server executed the request',
    holds: reply !== undefined,
  };
}
