/** The result of matching a record against conventions, on every system. */
import { unknown } from '../../base/domain/known.ts';
import {
  unrecognized,
  type Confidence,
  type ConventionId,
  type Recognition,
} from '../model/lock.ts';
import type { Convention, ConventionInfo, Decoded } from './convention.ts';

/** A convention that matches a record. */
export interface Claim<C> {
  readonly convention: C;
  readonly confidence: Confidence;
}

/** The convention that decodes a record. */
export interface ConventionMatch<C> extends Claim<C> {
  readonly candidates: readonly ConventionId[];
  readonly forced: boolean;
  readonly mismatch?: true;
}

export const confidenceRank: Readonly<Record<Confidence, number>> = { high: 2, medium: 1, low: 0 };

/**
 * Selects the claim with the highest confidence. Conventions are listed most specific first, so the
 * earlier claim wins a tie.
 * @param isCandidate whether another claim is reported as an alternative
 */
export function surestClaim<C extends ConventionInfo>(
  claims: readonly Claim<C>[],
  isCandidate: (other: Claim<C>, best: Claim<C>) => boolean,
): ConventionMatch<C> | undefined {
  if (claims.length === 0) return undefined;
  const best = claims.reduce((top, next) =>
    confidenceRank[next.confidence] > confidenceRank[top.confidence] ? next : top,
  );
  const candidates = claims
    .filter((other) => other !== best && isCandidate(other, best))
    .map(({ convention }) => convention.id);
  return { convention: best.convention, confidence: best.confidence, candidates, forced: false };
}

/** The convention that the caller named, whether or not the record matches it. */
export function forcedMatch<R, C extends Convention<R>>(
  convention: C,
  record: R,
): ConventionMatch<C> {
  const confidence = convention.matches(record);
  const match = { convention, confidence: confidence ?? 'low', candidates: [], forced: true };
  return confidence !== undefined || convention.fits?.(record) === true
    ? match
    : { ...match, mismatch: true };
}

/** Converts a match to its displayed form. @param title replaces the convention's */
export function toRecognition(
  match: ConventionMatch<ConventionInfo> | undefined,
  title?: string,
): Recognition {
  if (match === undefined) {
    return {
      convention: unrecognized,
      title: 'the lock format is not recognized',
      confidence: 'low',
      candidates: [],
      forced: false,
    };
  }
  const { convention, confidence, candidates, forced, mismatch } = match;
  return {
    convention: convention.id,
    title: title ?? convention.title,
    confidence,
    candidates,
    forced,
    ...(mismatch && { mismatch }),
  };
}

/** Stands in for a record that no convention matches. @param kind such as `key` or `hash` */
export function undecoded(kind: string): Decoded {
  return {
    state: 'unknown',
    mode: 'exclusive',
    holders: unknown(
      `a ${kind} in an unrecognized format`,
      'if this is a lock, describe its format in a conventions file',
    ),
    waiters: { kind: 'unknown', reason: 'not recognized as a lock' },
    fence: { kind: 'unknown', reason: 'not recognized as a lock' },
    heldForMs: unknown('not recognized as a lock'),
    helpers: [],
    notes: [],
    weakOwner: false,
  };
}
