/** Checks for `audit --as USER`: the account must be able to release the locks it acquires. */
import type { Judgement } from '../model/audit/audit-report.ts';
import type { ApplicationRights } from '../model/audit/application-rights.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { AuditFacts, Check, CommonFacts } from './check.ts';
import { nothingSeen } from './locks.ts';
import { notApplicable, judgeFact } from './readings.ts';

const steps = ['take', 'renew', 'release'] as const;

/** @param command the request that read the permissions, shown as evidence */
export function applicationCheck(
  command: string,
  details: Pick<Check, 'id' | 'reads' | 'fix'>,
): Check {
  return {
    ...details,
    enabledBy: 'as',
    title: 'application permissions',
    severity: 'high',
    why: "an account that cannot release a lock must wait for each lease to expire; an account with too many permissions can delete other clients' locks",
    judge: (facts) => judgeRights(facts, command),
  };
}

function judgeRights(
  { server: { application }, locks }: AuditFacts<CommonFacts>,
  command: string,
): Judgement {
  if (application === undefined)
    return notApplicable(
      'no application account was specified; add --as USER to check its permissions',
    );
  const { user, locks: tried = 0, denied = [], harm = [] } = valueOf(application) ?? {};
  if (user !== undefined && tried === 0 && harm.length === 0) {
    const reason = `no lock exists on which to test the permissions of ${user}`;
    const remedy = 'run the audit again while the application holds a lock';
    return nothingSeen(locks, { state: 'unknown', reason, remedy, evidence: [] });
  }
  return judgeFact(command, application, (rights) => ({
    shown: triedWords(rights),
    ok: denied.length === 0 && harm.length === 0,
    found: rightsWords(rights),
    wanted: 'permission to acquire, renew and release, and no destructive permissions',
  }));
}

function triedWords({ locks, denied, harm }: ApplicationRights): string {
  return `locks tested: ${locks}, operations denied: ${denied.length}, ${harm.length === 0 ? 'no destructive permissions' : harm.join(', ')}`;
}

/** `take: app is allowed; renew: app is allowed; release: app lacks permission for DEL a:lock (…)`. */
function rightsWords({ user, locks, denied, harm }: ApplicationRights): string {
  const tried = (locks === 0 ? [] : steps).map((step) => {
    const refused = denied.find((one) => one.step === step);
    return refused === undefined
      ? `${step}: ${user} is allowed`
      : `${step}: ${user} lacks permission for ${refused.command} (${refused.why})`;
  });
  return [
    ...tried,
    ...(harm.length === 0 ? [] : [`destructive permissions: ${harm.join(', ')}`]),
  ].join('; ');
}
