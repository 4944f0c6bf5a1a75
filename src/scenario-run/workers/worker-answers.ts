/** Turns the results of a lock client into the answers of the worker protocol. */
import type { Grant, Reply } from '../../chaos/protocol/protocol.ts';
import type { ResultMessage } from './worker-protocol.ts';

export type Body = Omit<
  ResultMessage,
  'type' | 'id' | 'action' | 'automatic' | 'invokedAtNs' | 'completedAtNs'
>;

export function isNotOwner(reply: Reply<object>): boolean {
  return reply.outcome === 'fail' && reply.code === 'not-owner';
}

export function nowNs(): bigint {
  return process.hrtime.bigint();
}

export function tokens(grant: Pick<Grant, 'owner' | 'fence'>): { owner: string; fence?: string } {
  const { owner, fence } = grant;
  return { owner, ...(fence === undefined ? {} : { fence: String(fence) }) };
}

export function answerOf(reply: Reply<object>): 'granted' | 'busy' | 'other' {
  if (reply.outcome === 'ok') return 'granted';
  return reply.code === 'busy' ? 'busy' : 'other';
}

/** Converts an acquire or confirm reply to a result. */
export function taken(reply: Reply<{ grant: Grant }>, owner: string): Body {
  if (reply.outcome !== 'ok') return { ...failure(reply), owner };
  const { grant } = reply;
  return {
    outcome: reply.outcome,
    ...tokens(grant),
    grantedTtlMs: Math.round(grant.grantedTtlMs),
    validUntilNs: String(grant.validUntilNs),
    record: grant.record,
  };
}

/** Outcome, code and detail of a reply, in protocol order. */
export function failure(reply: Reply<object>): Pick<Body, 'outcome' | 'code' | 'detail'> {
  if (reply.outcome === 'ok') return { outcome: 'ok' };
  const { outcome, code, detail } = reply;
  return { outcome, code, ...(detail === undefined ? {} : { detail }) };
}
