/** Selects the convention with the highest confidence. Ties become candidates. */
import type { ConventionSet } from '../../../locks/conventions/convention-set.ts';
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
