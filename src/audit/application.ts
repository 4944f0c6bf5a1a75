/** Checks of an application's account, for `audit --as USER`: it must be able to let go what it takes. */
import type { CheckDescription, Judgement } from '../domain/audit/audit-report.ts';
import type { ApplicationRights } from '../domain/audit/application-rights.ts';
import { mapKnown, valueOf, type Known } from '../domain/known.ts';
import type { EtcdCheck, LockSample, RedisCheck, ZooKeeperCheck } from './check.ts';
import { nothingSeen } from './locks.ts';
import { judgeBy, notApplicable, reading } from './readings.ts';

const steps = ['take', 'renew', 'release'] as const;

const about = {
  title: 'rights of the application',
  severity: 'high',
  why: 'an account that may take a lock and not release it leaves every lock to its lease; one that may do more ends the locks of others by a slip',
} as const satisfies Partial<CheckDescription>;

export const redisApplication: RedisCheck = {
  ...about,
  id: 'R23',
  reads: [
    'ACL DRYRUN USER, the commands of its library on the sampled locks that it may take',
    'ACL DRYRUN USER FLUSHALL, KEYS, CONFIG SET, DEBUG',
  ],
  fix: 'ACL SETUSER with a ~ pattern for each helper key that is named, or %RW~; channels by &; -@dangerous',
  judge: (facts) => judgeRights(facts, 'ACL DRYRUN'),
};

export const etcdApplication: EtcdCheck = {
  ...about,
  id: 'E17',
  reads: ['user get USER', 'role get of each of its roles'],
  fix: 'etcdctl role grant-permission ROLE readwrite PREFIX --prefix=true, with the prefix of its locks and no more',
  judge: (facts) => judgeRights(facts, 'user get, role get'),
};

export const zooKeeperApplication: ZooKeeperCheck = {
  ...about,
  id: 'Z16',
  reads: ['getAcl of at most 100 lock parents'],
  fix: 'setAcl of the lock parents: crd for the application, and nothing but r for world:anyone',
  judge: (facts) => judgeRights(facts, 'getAcl'),
};

interface Requested {
  readonly server: { readonly application?: Known<ApplicationRights> };
  readonly locks: Known<LockSample>;
}

function judgeRights({ server: { application }, locks }: Requested, command: string): Judgement {
  if (application === undefined) return notApplicable('no account was named: --as USER');
  const { user, locks: tried = 0, denied = [], harm = [] } = valueOf(application) ?? {};
  if (user !== undefined && tried === 0 && harm.length === 0) {
    const reason = `there is no lock to try the rights of ${user} on`;
    const remedy = 'audit again while the application holds one';
    return nothingSeen(locks, { state: 'unknown', reason, remedy, evidence: [] });
  }
  return judgeBy([reading(command, application, triedWords)], () => ({
    ok: denied.length === 0 && harm.length === 0,
    found: valueOf(mapKnown(application, rightsWords)) ?? '',
    wanted: 'take, renew and release, and no harm to others',
  }));
}

function triedWords({ locks, denied, harm }: ApplicationRights): string {
  return `locks tried ${locks}, steps refused ${denied.length}, ${harm.length === 0 ? 'no harm' : harm.join(', ')}`;
}

/** `take: app may; renew: app may; release: app will be refused at DEL a:lock (…)`. */
function rightsWords({ user, locks, denied, harm }: ApplicationRights): string {
  const tried = (locks === 0 ? [] : steps).map((step) => {
    const refused = denied.find((one) => one.step === step);
    return refused === undefined
      ? `${step}: ${user} may`
      : `${step}: ${user} will be refused at ${refused.command} (${refused.why})`;
  });
  return [...tried, ...(harm.length === 0 ? [] : [`harm: ${harm.join(', ')}`])].join('; ');
}
