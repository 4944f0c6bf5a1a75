/** Completes the list of a release's effects, and derives the promise of an undo from it. */
import { amount } from '../../base/domain/amount.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { ReleaseEffect } from '../../locks/model/effect.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import { isExtenderUnknown, waiterMayRenew } from '../../locks/model/liveness.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import type { Preflight, ReleasePreview } from '../../locks/model/release.ts';
import type { Ability } from '../../locks/model/server-info.ts';
import type { Backend } from '../../locks/backend.ts';
import { holderDocument } from '../../locks/conventions/holder-document.ts';
import type { ReleaseRequest } from './guard.ts';
import { isMasked } from '../../locks/owner-secrets.ts';

/** The effects that the lock and its observation show, on any backend. */
export function observedEffects(
  detail: LockDetail,
  preview: ReleasePreview,
  sample: RenewalSample | undefined,
): readonly ReleaseEffect[] {
  if (!preview.possible.can) return [];
  const object = detail.ref.name;
  const effects = preview.row === undefined ? sharedRecords(detail) : [];
  if (preview.endsSession === true || preview.afterwards !== undefined) {
    const text = "the holder's session ends, with its other locks and its uncommitted work";
    effects.push({ kind: 'session', object, text, isReversible: false, harm: 'loses-work' });
  }
  if (sample?.outcome === 'renewed' && !waiterMayRenew(detail)) {
    const text = `the holder ${isExtenderUnknown(detail) ? 'may be' : 'is'} working: ${sample.note}`;
    effects.push({ kind: 'progress', object, text, isReversible: true, harm: 'loses-work' });
  }
  return effects;
}

function sharedRecords({ ref, holders, recognition }: LockDetail): ReleaseEffect[] {
  const [holder] = valueOf(holders) ?? [];
  const document = holder && holderDocument(holder.owner);
  const isKnownFormat = recognition.confidence === 'high' && !recognition.forced;
  if (document?.outlivesHolder !== true || isKnownFormat) return [];
  return [
    {
      kind: 'shared-record',
      object: ref.name,
      text: `the value lists ${amount(document.holders, 'holder')}, and is deleted as a whole, with any limit or setting in it`,
      isReversible: true,
      harm: 'loses-data',
    },
  ];
}

/** The release log does not store a secret, so it cannot save such a record. */
export function hasMaskedOwner({ holders }: Pick<LockDetail, 'holders'>): boolean {
  return (valueOf(holders) ?? []).some(({ owner }) => isMasked(owner));
}

export function undoAbility(
  backend: Backend,
  { holdMs }: ReleaseRequest,
  { undo, endsSession, next, effects = [] }: ReleasePreview,
  detail: Pick<LockDetail, 'holders'>,
): Ability {
  if (hasMaskedOwner(detail))
    return { can: false, reason: 'the owner value contains a secret, which is not logged' };
  if (holdMs !== undefined) return { can: false, reason: '--hold replaces the record' };
  if (endsSession === true) return { can: false, reason: 'a session cannot be restored' };
  if (backend.restoration === undefined || undo === undefined)
    return { can: false, reason: 'this kind of lock cannot be restored' };
  if (undo.can && typeof valueOf(next) === 'object')
    return { can: false, reason: 'a waiter acquires the lock at once' };
  const lasting = effects.filter(({ isReversible }) => !isReversible);
  if (!undo.can || lasting.length === 0) return undo;
  const kinds = [...new Set(lasting.map(({ kind }) => kind))].join(', ');
  return { can: false, reason: `--undo does not reverse its other effects (${kinds})` };
}

export function permittedUndo(undo: Ability, { undoProblem }: Preflight): Ability {
  return undo.can && undoProblem !== undefined ? { can: false, reason: undoProblem } : undo;
}

/** An effect that the operator has not seen, and that would have changed the plan's promises. */
export function unplannedEffect(
  planned: readonly ReleaseEffect[],
  current: readonly ReleaseEffect[],
): ReleaseEffect | undefined {
  const isPlanned = ({ kind, object, harm, rows = 0 }: ReleaseEffect): boolean =>
    planned.some(
      (one) =>
        one.kind === kind &&
        one.object === object &&
        (harm === undefined || one.harm === harm) &&
        rows <= (one.rows ?? Infinity),
    );
  return current.find((one) => (one.harm !== undefined || !one.isReversible) && !isPlanned(one));
}
