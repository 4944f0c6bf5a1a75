/** Selects the convention with the highest confidence. Ties become candidates. */
import type { ConventionSet } from '../../../locks/conventions/convention-set.ts';
import { sequentialNodes } from '../conventions/plain.ts';
import { unrecognized, type Confidence, type ConventionId } from '../../../domain/lock/lock.ts';
import type { Recognized } from './snapshot.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';

export type ZooKeeperConventions = ConventionSet<ZooKeeperConvention>;

const rank: Readonly<Record<Confidence, number>> = { high: 2, medium: 1, low: 0 };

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
  // The list is ordered most specific first, so the earlier match wins a tie.
  const best = claims.reduce<(typeof claims)[number] | undefined>(
    (top, next) => (top === undefined || rank[next.confidence] > rank[top.confidence] ? next : top),
    undefined,
  );
  if (best === undefined) return undefined;
  const { convention, confidence } = best;
  return {
    convention,
    recognition: {
      convention: convention.id,
      title: convention.title,
      confidence,
      candidates: claims
        .filter((claim) => claim !== best && rank[claim.confidence] === rank[confidence])
        .map((claim) => claim.convention.id),
      forced: false,
    },
  };
}

/** The convention that the caller named. */
export function forced(convention: ZooKeeperConvention): Recognized {
  const { id, title } = convention;
  return {
    convention,
    recognition: { convention: id, title, confidence: 'high', candidates: [], forced: true },
  };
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
  return {
    convention: sequentialNodes,
    recognition: {
      convention: used ? emptyParent : unrecognized,
      title: used ? 'empty parent (library unknown)' : 'the lock format is not recognized',
      confidence: 'low',
      candidates: [],
      forced: false,
    },
  };
}
