/** The `lock-renewed` invariant: with `lock.mustRenew`, a holder that is running keeps its lease. */
import { renewalInvariant } from '../../chaos/model/app-report.ts';
import type { RecordedGrant, TrialFacts } from '../record/trial.ts';
import { lagGuess } from './guess.ts';
import type { InvariantJudgement } from './invariant-judgement.ts';

/** The grant that expired during a slow step, although nothing hindered its renewal. */
export function unrenewedGrant({
  mustRenew,
  renewal,
  grants,
}: TrialFacts): RecordedGrant | undefined {
  if (mustRenew !== true || (renewal !== 'none' && renewal !== 'ineffective')) return undefined;
  return grants.find(({ instance, end }) => instance === 'A' && end === 'expired');
}

export function judgeRenewal(facts: TrialFacts): InvariantJudgement {
  const grant = unrenewedGrant(facts);
  if (grant === undefined)
    return facts.mustRenew === true && facts.renewal === 'renews'
      ? { checked: renewalInvariant }
      : {};
  const { name, toMs, leaseMs = facts.timing?.leaseMs ?? Infinity } = grant;
  const detail = `the lease of ${name} ended while A was running, but lock.mustRenew is set`;
  const text =
    facts.renewal === 'none'
      ? `A sent no renewal of ${name} during a slow step of its work.`
      : `The requests of A during a slow step of its work did not keep ${name} alive.`;
  const cause = { code: 'not-renewed', text } as const;
  return {
    violation: { invariant: renewalInvariant, kind: 'lock', detail, atMs: toMs, cause },
    guess: lagGuess(facts, leaseMs),
  };
}
