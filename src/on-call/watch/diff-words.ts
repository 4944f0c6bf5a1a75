/** Describes the differences between two captures of a lock, as `from → to`. */
import type { FencingToken } from '../../locks/model/fence.ts';
import { changeSentence, ownerName } from './change-words.ts';
import type { ChangeKind, LockChange } from './changes.ts';

/** Holder, token and state changes. Lease changes between distant captures are meaningless. */
const reported: ReadonlySet<ChangeKind> = new Set<ChangeKind>([
  'taken',
  'retaken',
  'handed-over',
  'freed',
  'no-ttl',
  'state',
  'fence-fell',
  'fence-repeated',
]);

export function isReportedInDiff(change: { readonly kind: ChangeKind }): boolean {
  return reported.has(change.kind);
}

/** `pod-1 fence 12 → pod-2 fence 13`, without the name of the lock. */
export function diffSentence(change: LockChange): string {
  const { kind } = change;
  if (kind === 'taken') return fromTo('(none)', grant(change.owner, change.fence));
  if (kind === 'freed') return fromTo(grant(change.oldOwner, change.oldFence), '(none)');
  if (kind !== 'handed-over' && kind !== 'retaken') return changeSentence(change);
  const now = grant(change.owner, change.fence);
  return kind === 'handed-over'
    ? fromTo(grant(change.oldOwner, change.oldFence), now)
    : `${fromTo(grant(change.owner, change.oldFence), now)} (new grant to the same owner)`;
}

function fromTo(from: string, to: string): string {
  return `${from} → ${to}`;
}

function grant(owner: string, fence: FencingToken | undefined): string {
  return `${ownerName(owner)}${fence === undefined ? '' : ` fence ${fence}`}`;
}
