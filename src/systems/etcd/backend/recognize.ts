/** Determines a record's convention, and whether it counts as a lock. */
import type { Confidence } from '../../../locks/model/lock.ts';
import type { ConventionSet } from '../../../locks/conventions/convention-set.ts';
import { plainEtcd } from '../conventions/single-key.ts';
import {
  hasLockWord,
  namesAccount,
  namesRegistration,
  type LockNameTest,
} from '../../../locks/conventions/lock-names.ts';
import { looksLikeOwner, weakness } from '../../../locks/conventions/owner-shape.ts';
import {
  surestClaim,
  type Claim,
  type ConventionMatch,
} from '../../../locks/conventions/recognition.ts';
import type { EtcdConvention, EtcdRecord } from '../conventions/types.ts';

export type EtcdConventions = ConventionSet<EtcdConvention>;

export type Recognized = ConventionMatch<EtcdConvention>;

/** Returns the best matching convention, or undefined if none matches. */
export function recognize(
  record: EtcdRecord,
  isLockName: LockNameTest,
  conventions: EtcdConventions,
): Recognized | undefined {
  const own = surest(record, isLockName, conventions.custom);
  return own === undefined
    ? surest(record, isLockName, conventions.builtIn)
    : { ...own, candidates: [] };
}

function surest(
  record: EtcdRecord,
  isLockName: LockNameTest,
  conventions: readonly EtcdConvention[],
): Recognized | undefined {
  const matching: Claim<EtcdConvention>[] = [];
  for (const convention of conventions) {
    const confidence =
      convention === plainEtcd
        ? plainConfidence(record, isLockName)
        : confidenceOf(convention, record, isLockName);
    if (confidence !== undefined) matching.push({ convention, confidence });
  }
  // The plain convention matches any single key, so do not report it as a candidate.
  return surestClaim(matching, ({ convention }) => convention !== plainEtcd);
}

function confidenceOf(
  convention: EtcdConvention,
  record: EtcdRecord,
  isLockName: LockNameTest,
): Confidence | undefined {
  const confidence = convention.matches(record);
  if (confidence === undefined || convention.resemblesRegistration !== true) return confidence;
  return isNamedLock(record, isLockName) || !namesRegistration(record.name) ? confidence : 'low';
}

/** An ambiguous name needs a lease or a value that could identify a holder. */
function isNamedLock({ name, keys }: EtcdRecord, isLockName: LockNameTest): boolean {
  return isLockName(
    name,
    keys.some(({ lease, value }) => lease !== 0n || looksLikeOwner(value)),
  );
}

/** Medium if the key has both a lease and a lock-like name. Low if it has only one of them. */
function plainConfidence(record: EtcdRecord, isLockName: LockNameTest): Confidence | undefined {
  if (plainEtcd.matches(record) === undefined) return undefined;
  const leased = record.keys[0]?.lease !== 0n;
  if (isNamedLock(record, isLockName))
    return leased && !mayBeLockout(record, isLockName) ? 'medium' : 'low';
  return leased ? 'low' : undefined;
}

/** A lockout also has a lease and the word "lock", but no owner token. */
function mayBeLockout({ name, keys }: EtcdRecord, isLockName: LockNameTest): boolean {
  return (
    isLockName === hasLockWord &&
    namesAccount(name) &&
    keys.some(({ value }) => weakness(value) !== undefined)
  );
}

/** Whether a listing shows the record without `--all`. */
export function isLock(
  record: EtcdRecord,
  recognized: Recognized | undefined,
  isLockName: LockNameTest,
): recognized is Recognized {
  return (
    recognized !== undefined && (recognized.confidence !== 'low' || isNamedLock(record, isLockName))
  );
}
