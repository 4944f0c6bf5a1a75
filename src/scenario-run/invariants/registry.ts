/**
 * The built-in invariants. To add one, implement `Checker` in a new file and list it in `checkers`.
 *
 * An operation whose reply was lost may or may not have taken effect. Most checkers do not need to
 * try every combination, because an extra operation can add a conflict but never remove one. A
 * violation that exists without those operations is certain. One that depends on them is reported
 * as inconclusive. test/unit/scenario-run/invariants/lost-replies.ts verifies this exhaustively.
 *
 * A "busy" reply is the exception, because an acquire with a lost reply can justify it. Exclusive
 * locks still need only one pass over the sorted events. Read/write locks and semaphores use the
 * bounded search in order-search.ts. `npm run soak` compares both with an exhaustive search.
 */
import { UsageError } from '../../base/domain/errors.ts';
import { didYouMean } from '../../base/domain/nearest.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { Checker } from './checker.ts';
import { noEffectWithoutGrant } from './effect-without-grant.ts';
import { noRerunAfterEmptyRelease } from './empty-release.ts';
import { effectAtMostOnce, orderClosedOnce, stockReleasedOnce } from './effects.ts';
import { noFalseBusy } from './false-busy.ts';
import { fairness } from './fairness.ts';
import { fenceStrictlyGrows } from './fence-strictly-grows.ts';
import { noForeignRelease } from './foreign-release.ts';
import { noForeignRenewal } from './foreign-renewal.ts';
import { holdCount } from './hold-count.ts';
import { noWorkAfterKnownLoss } from './known-loss.ts';
import { noStepPastDeadline } from './past-deadline.ts';
import { mutualExclusion } from './mutual-exclusion.ts';
import { paidOrderNeverClosed } from './paid-order.ts';
import { declaredPolicy } from './policy.ts';
import { progress } from './progress.ts';
import { staleCheckpointRefused } from './stale-checkpoint.ts';
import { noStaleWriteAccepted } from './stale-write.ts';
import { takeover } from './takeover.ts';
import { noEarlyExpiry } from './early-expiry.ts';

export const checkers: readonly Checker[] = [
  mutualExclusion,
  fenceStrictlyGrows,
  noStaleWriteAccepted,
  noForeignRelease,
  noForeignRenewal,
  effectAtMostOnce,
  orderClosedOnce,
  stockReleasedOnce,
  paidOrderNeverClosed,
  staleCheckpointRefused,
  noEffectWithoutGrant,
  noWorkAfterKnownLoss,
  noStepPastDeadline,
  noEarlyExpiry,
  takeover,
  progress,
  noFalseBusy,
  holdCount,
  fairness,
  noRerunAfterEmptyRelease,
  declaredPolicy,
];

const byName: ReadonlyMap<string, Checker> = new Map(
  checkers.map((checker) => [checker.name, checker]),
);

/** Returns undefined if the name is not built in, e.g. a custom SQL or command invariant. */
export function findChecker(name: string): Checker | undefined {
  return byName.get(name);
}

/** All valid names, including levels: `mutual-exclusion:effect`. */
export function invariantNames(): readonly string[] {
  return checkers.flatMap(({ name, levels }) =>
    levels === undefined ? [name] : levels.map((level) => `${name}:${level}`),
  );
}

/** The levels of each invariant, used to validate scenarios. Empty if it has no levels. */
export const invariantLevels: Readonly<Record<string, readonly string[]>> = Object.fromEntries(
  checkers.map(({ name, levels }) => [name, levels ?? []]),
);

/**
 * Reads `NAME` or `NAME:LEVEL`.
 * @throws {UsageError} `unknown-invariant`, with the nearest name
 */
export function parseInvariant(text: string): InvariantSpec {
  const [name = '', level] = text.split(':', 2);
  const checker = byName.get(name);
  const levels = checker?.levels ?? [];
  if (checker === undefined || (level !== undefined && !levels.includes(level))) {
    throw new UsageError(`unknown invariant "${text}"`, {
      code: 'unknown-invariant',
      hint:
        didYouMean(text, [...byName.keys(), ...invariantNames()]) ??
        `known: ${invariantNames().join(', ')}`,
    });
  }
  const chosen = level ?? levels[0];
  return { name, ...(chosen === undefined ? {} : { level: chosen }), options: {} };
}

/**
 * Expands `NAME` or `NAME:LEVEL` to the invariants to check. A name alone selects every level except
 * `belief`, which only compares the periods in which clients thought they held the lock.
 * @throws {UsageError} as `parseInvariant`
 */
export function expandInvariant(text: string): readonly InvariantSpec[] {
  const one = parseInvariant(text);
  const checker = byName.get(text);
  return checker === undefined ? [one] : specsOf(checker);
}

/** The invariants that `check` uses by default: all except those marked `onRequest`. */
export function defaultInvariants(): readonly InvariantSpec[] {
  return checkers.filter(({ onRequest }) => onRequest !== true).flatMap(specsOf);
}

function specsOf({ name, levels }: Checker): readonly InvariantSpec[] {
  if (levels === undefined) return [{ name, options: {} }];
  return levels
    .filter((level) => level !== 'belief')
    .map((level) => ({ name, level, options: {} }));
}
