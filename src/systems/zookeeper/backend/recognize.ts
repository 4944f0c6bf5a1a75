/** Selects the convention with the highest confidence. Ties become candidates. */
import type { ConventionSet } from '../../../locks/conventions/convention-set.ts';
import { hasLockWord, type LockNameTest } from '../../../locks/conventions/lock-names.ts';
import { mayBeMutex, plainPersistent } from '../conventions/plain-ephemeral.ts';
import { sequentialNodes } from '../conventions/plain.ts';
import { unrecognized, type ConventionId } from '../../../locks/model/lock.ts';
import { forcedMatch, toRecognition, surestClaim } from '../../../locks/conventions/recognition.ts';
import type { Recognized } from './snapshot.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';

export type ZooKeeperConventions = ConventionSet<ZooKeeperConvention>;

/** Returns undefined if no convention matches. */
export function recognize(
  record: ZooKeeperRecord,
  conventions: ZooKeeperConventions,
  allowed: readonly ConventionId[] | undefined,
): Recognized | undefined {
  const own = surest(record, conventions.custom, allowed);
  return own ?? surest(record, conventions.builtIn, allowed);
}

function surest(
  record: ZooKeeperRecord,
  conventions: readonly ZooKeeperConvention[],
  allowed: readonly ConventionId[] | undefined,
): Recognized | undefined {
  const claims = conventions.flatMap((convention) => {
    if (allowed !== undefined && !allowed.includes(convention.id)) return [];
    const confidence = convention.matches(record);
    return confidence === undefined ? [] : [{ convention, confidence }];
  });
  const match = surestClaim(claims, (other, best) => other.confidence === best.confidence);
  return match && { convention: match.convention, recognition: toRecognition(match) };
}

/** A persistent node with data looks like a setting, unless the user's own pattern names it as a lock. */
export function declaredLock(
  record: ZooKeeperRecord,
  isLockName: LockNameTest,
  found: Recognized | undefined,
): Recognized | undefined {
  const isGuess = (found?.recognition.confidence ?? 'low') === 'low';
  const isDeclared = isLockName !== hasLockWord && isLockName(record.path);
  if (!isGuess || !isDeclared || !mayBeMutex(record)) return found;
  const claim = { convention: plainPersistent, confidence: 'medium', candidates: [] } as const;
  return { convention: plainPersistent, recognition: toRecognition({ ...claim, forced: false }) };
}

/** The convention that the caller named. */
export function forced(convention: ZooKeeperConvention, record: ZooKeeperRecord): Recognized {
  const recognition = toRecognition(forcedMatch(convention, record));
  return { convention, recognition: { ...recognition, confidence: 'high' } };
}

const emptyParent: ConventionId = 'empty-parent';

/** Whether the ID is a placeholder for a record that matches no convention. */
export function isNoLayout(id: ConventionId): boolean {
  return id === unrecognized || id === emptyParent;
}

/** Classifies an unmatched record as a previously used empty parent, or as unrecognized. */
export function unclaimed(record: ZooKeeperRecord): Recognized {
  const empty = record.children.length === 0 && record.node.ephemeralOwner === 0n;
  const used = empty && record.cversion > 0;
  const recognition = toRecognition(undefined);
  return {
    convention: sequentialNodes,
    recognition: used
      ? { ...recognition, convention: emptyParent, title: 'empty parent (library unknown)' }
      : recognition,
  };
}
