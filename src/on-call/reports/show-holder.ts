/** The lines of `show` that describe the holder. */
import { hasLapsed } from '../../locks/model/lock-now.ts';
import type { Holder } from '../../locks/model/holder.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { Lease } from '../../locks/model/lease.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import type { FilledLink } from '../../locks/model/owner-link.ts';
import { stringToText } from '../../base/domain/text.ts';
import { leaseSentence, unknownSentence } from './words.ts';
import { shownHold } from '../../locks/model/times.ts';
import { heldSentence } from './times.ts';

/** Link templates come from a user file, so they are escaped like server data. */
export function linkLine(link: FilledLink): string {
  const name = stringToText(link.name);
  return 'url' in link
    ? `${name}   ${stringToText(link.url)}`
    : `${name}   no link: the ${link.missing} of this holder is unknown`;
}

export function holderLines(lock: LockDetail, verbose: boolean): readonly string[] {
  if (lock.holders.kind === 'unknown') return [unknownSentence(lock.holders)];
  const isSelected = ({ owner }: Holder): number => Number(owner === lock.ref.holder);
  const lines = lock.holders.value
    .toSorted((a, b) => isSelected(b) - isSelected(a))
    .map((holder) => holderLine(holder, lock, verbose));
  if (lock.holders.kind === 'partial')
    lines.push(`there may be more holders: ${lock.holders.reason}`);
  return lines.length === 0 ? ['none'] : lines;
}

function holderLine(holder: Holder, lock: LockDetail, verbose: boolean): string {
  const parts: string[] = [holder.owner === '' ? '(empty value)' : holder.owner];
  if (verbose || holder.place.kind !== 'unknown') parts.push(placeWords(holder));
  if (holder.holds > 1) parts.push(`${holder.holds} holds`);
  if (holder.mode !== undefined) parts.push(`mode ${holder.mode}`);
  if (hasLapsed(holder.lease, lock)) parts.push("holder's lease: expired");
  else if (holder.lease !== undefined && (verbose || !isOnlyLease(holder.lease, lock)))
    parts.push(`holder's lease: ${leaseSentence(holder.lease)}`);
  if (![undefined, holder.owner].includes(holder.record)) parts.push(`record ${holder.record}`);
  return parts.join('   ');
}

/** Whether the line of the lock's lease says the same. */
function isOnlyLease(own: Lease, { holders, lease }: LockDetail): boolean {
  return valueOf(holders)?.length === 1 && leaseSentence(own) === leaseSentence(lease);
}

function placeWords({ place }: Holder): string {
  if (place.kind === 'unknown') return `host unknown: ${place.reason}`;
  const { host, pid, thread, source } = place.value;
  const words = [
    ...(host === undefined ? [] : [`host ${host}`]),
    ...(pid === undefined ? [] : [`pid ${pid}`]),
    ...(thread === undefined ? [] : [`thread ${thread}`]),
  ];
  return words.length === 0 ? `host unknown (${source})` : `${words.join(' ')} (${source})`;
}

export function heldLine(lock: LockDetail): string {
  const { heldForMs, holders } = lock;
  if (valueOf(holders)?.length === 0) return 'not held';
  const held = heldSentence(lock);
  if (heldForMs.kind === 'unknown') return held ?? unknownSentence(heldForMs);
  if (held === undefined) return 'unknown';
  const isExplained = heldForMs.kind === 'partial' && shownHold(lock)?.isWait !== true;
  const reason = isExplained ? ` (${heldForMs.reason})` : '';
  return held + reason;
}

export function fenceLine({ fence }: LockDetail): string {
  if (fence.kind === 'unknown') return unknownSentence(fence);
  if (fence.kind === 'none' && fence.whileFree === true) return 'none while the lock is free';
  if (fence.kind === 'none') return 'none: without a fencing token, a stale holder can still write';
  return `${fence.token.toString()} (${fence.source})`;
}
