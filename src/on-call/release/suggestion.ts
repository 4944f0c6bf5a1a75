/** Decides which commands to suggest for a lock, from the preview and the guards of their plans. */
import { expectedError } from '../../base/domain/errors.ts';
import type { LockDetail, LockRef, LockSnapshot } from '../../locks/model/lock.ts';
import type { RowAlternative, RowEdit } from '../../locks/model/row.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Backend } from '../../locks/backend.ts';
import type { Guard } from './guard.ts';
import { formatRecognized, noDataLoss } from './guards/lock.ts';
import { signsOfWork } from './guards/owner.ts';
import { plannedRelease } from './plan.ts';
import { isReplica } from './presence.ts';
import { expectValue } from '../../locks/model/grant-marks.ts';

export interface SuggestedRelease {
  /** Has a convention only if the plan requires the option. */
  readonly ref: LockRef;
  readonly expect: string;
  /** Another lock is released instead: that of the session which blocks the holder. */
  readonly isBlocker?: true;
  readonly endSession: boolean;
  readonly edit?: RowEdit | undefined;
  readonly alternatives?: readonly RowAlternative[] | undefined;
  readonly candidates?: readonly string[] | undefined;
}

export interface Suggestion {
  /** Undefined if the plan would be refused by a guard that cannot be overridden. */
  readonly release?: SuggestedRelease | undefined;
  /** That guard, if the lock has a holder that it protects. */
  readonly refusal?: Guard | undefined;
  /** The plan of `release` would be refused, because the release may destroy data. */
  readonly dataLoss?: Guard | undefined;
  /** The plan of `release` would be refused, because the holder seems to be working. */
  readonly working?: Guard | undefined;
  readonly clean?: LockRef | undefined;
}

/** @param isRenewing an observation has just seen the holder renew */
export async function suggest(
  backend: Backend,
  lock: LockSnapshot & Partial<LockDetail>,
  signal: AbortSignal,
  isRenewing = false,
): Promise<Suggestion> {
  const { ref, identity, recognition, blockedBy, leftovers } = lock;
  if (isReplica(lock.server)) return {};
  const named = refToRelease(lock);
  const canClean = backend.cleaning.can && leftovers !== undefined && recognition.mismatch !== true;
  const clean = canClean ? named : undefined;
  if (blockedBy !== undefined) return { clean, ...(await endBlocker(backend, blockedBy, signal)) };
  if (identity === undefined) return { clean };
  const { preview } = plannedRelease(backend, lock, {});
  const format = formatRecognized({ detail: lock, preview });
  if (format.level === 'hard' && format.state === 'refused') return { clean, refusal: format };
  const release = {
    ref: ref.holder === undefined ? named : { ...named, holder: ref.holder },
    expect: expectValue(identity, isRenewing),
    endSession: preview.endsSession === true,
    ...(preview.row && {
      edit: preview.row.offered,
      alternatives: preview.row.alternatives,
      candidates: preview.row.candidates,
    }),
  };
  return { clean, release, ...objectionsTo({ evidence: [], facts: {}, ...lock }) };
}

/** The blocker has its own plan: it can have waiters that the blocked lock does not show. */
async function endBlocker(backend: Backend, name: Text, signal: AbortSignal): Promise<Suggestion> {
  const detail = await backend.inspect({ name }, signal).catch(expectedError);
  if (detail instanceof Error || detail?.identity === undefined) return {};
  const release = {
    ref: { name },
    expect: expectValue(detail.identity),
    isBlocker: true,
    endSession: true,
  } as const;
  return { release, ...objectionsTo(detail) };
}

function objectionsTo(detail: LockDetail): Pick<Suggestion, 'dataLoss' | 'working'> {
  return { dataLoss: noDataLoss({ detail }), working: signsOfWork(detail)[0] };
}

function refToRelease({
  ref: { name },
  recognition: { confidence, forced, convention },
}: LockSnapshot): LockRef {
  return confidence === 'low' && !forced ? { name, convention } : { name };
}
