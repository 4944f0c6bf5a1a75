/** Determines a record's convention, and whether it counts as a lock. */
import {
  unrecognized,
  type Confidence,
  type ConventionId,
  type Recognition,
} from '../../../domain/lock/lock.ts';
import type { ConventionSet } from '../../../locks/conventions/convention-set.ts';
import { plainEtcd } from '../conventions/single-key.ts';
import {
  hasLockWord,
  namesAccount,
  namesRegistration,
  type LockNameTest,
} from '../../../locks/conventions/lock-names.ts';
import { looksLikeOwner, weakness } from '../../../locks/conventions/owner-shape.ts';
import type { EtcdConvention, EtcdRecord } from '../conventions/types.ts';

export type EtcdConventions = ConventionSet<EtcdConvention>;

export interface Recognized {
  readonly convention: EtcdConvention;
  readonly confidence: Confidence;
  readonly candidates: readonly ConventionId[];
  readonly forced: boolean;
}

export const confidenceRank: Readonly<Record<Confidence, number>> = { high: 2, medium: 1, low: 0 };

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
  const matching: { convention: EtcdConvention; confidence: Confidence }[] = [];
  for (const convention of conventions) {
    const confidence =
      convention === plainEtcd
        ? plainConfidence(record, isLockName)
        : confidenceOf(convention, record, isLockName);
    if (confidence !== undefined) matching.push({ convention, confidence });
  }
  const [first] = matching;
  if (first === undefined) return undefined;
  if (matching.length === 1)
    return {
      convention: first.convention,
      confidence: first.confidence,
      candidates: [],
      forced: false,
    };
  const best = matching.reduce((sofar, one) =>
    confidenceRank[one.confidence] > confidenceRank[sofar.confidence] ? one : sofar,
  );
  const { convention, confidence } = best;
  // The plain convention matches any single key, so do not report it as a candidate.
  const others = matching.filter((one) => one !== best && one.convention !== plainEtcd);
  return {
    convention,
    confidence,
    candidates: others.map((one) => one.convention.id),
    forced: false,
  };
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

/** Converts a match to its displayed form. */
export function toRecognition(recognized: Recognized | undefined): Recognition {
  if (recognized === undefined) {
    return {
      convention: unrecognized,
      title: 'the lock format is not recognized',
      confidence: 'low',
      candidates: [],
      forced: false,
    };
  }
  const { convention, confidence, candidates, forced } = recognized;
  return { convention: convention.id, title: convention.title, confidence, candidates, forced };
}
