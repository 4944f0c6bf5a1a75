/** One sentence for each kind of change, shared by all outputs. */
import { formatDuration } from '../../base/domain/duration.ts';
import type { FencingToken } from '../../locks/model/fence.ts';
import type { Change, ChangeKind } from './changes.ts';
import type { Ended } from './grant-track.ts';
import type { MissedNews } from './missed-holders.ts';

/** Describes the change without the lock's name. */
export function changeSentence(change: Change): string {
  const sentence = say(change.kind, change);
  return change.kind !== 'gap' && change.afterGap
    ? `${sentence} (during a gap in observation)`
    : sentence;
}

export function pollingSentence(problem: string, everyMs: number): string {
  return `polling every ${formatDuration(everyMs)}, which misses shorter holds: ${problem}`;
}

type OfKind<C, K> = C extends { readonly kind: infer Own } ? (K extends Own ? C : never) : never;
type ByKind = { readonly [K in ChangeKind]: OfKind<Change, K> };

function say<K extends ChangeKind>(kind: K, change: ByKind[K]): string {
  return sentences[kind](change);
}

const sentences: { readonly [K in ChangeKind]: (change: ByKind[K]) => string } = {
  gap: ({ lostMs, reason }) => `not watched for ${formatDuration(lostMs)}: ${reason}`,
  seen: ({ state, owners, fence }) =>
    `${state}${list(owners, state === 'held' ? ' by ' : ', held by ')}${withFence(fence)}`,
  taken: ({ owner, fence }) => `taken by ${ownerName(owner)}${withFence(fence)}`,
  retaken: ({ owner, oldFence, fence }) =>
    `taken again by ${ownerName(owner)}${fromTo(oldFence, fence)}`,
  'handed-over': ({ oldOwner, owner, oldFence, fence, ended, expired }) =>
    `handed over from ${ownerName(oldOwner)} to ${ownerName(owner)}${fromTo(oldFence, fence)}${endedWords(ended, expired)}`,
  freed: ({ oldOwner, oldFence, ended, expired }) =>
    `no longer held by ${ownerName(oldOwner)}${withFence(oldFence)}${endedWords(ended, expired)}`,
  rewritten: ({ owner, writes }) =>
    `written ${writes === 1 ? 'once' : `${writes} times`} and still held by ${ownerName(owner)}: taken again, reentered or renewed`,
  missed: missedSentence,
  'no-ttl': ({ owners }) => `no TTL${list(owners, ', held by ')}: the lock never expires`,
  state: ({ oldState, state }) => `state changed from ${oldState} to ${state}`,
  'queue-grew': queueSentence,
  'queue-shrank': queueSentence,
  renewed: ({ ttlMs, lowestTtlMs, everyMs }) =>
    `renewed to ${formatDuration(ttlMs)} from ${formatDuration(lowestTtlMs)}${everyMs === undefined ? '' : `, ${formatDuration(everyMs)} after the previous renewal`}`,
  'renewal-missed': ({ sinceMs, everyMs, ttlMs }) =>
    `renewal missed: none for ${formatDuration(sinceMs)}, expected every ${formatDuration(everyMs)}; ${formatDuration(ttlMs)} left`,
  'ttl-near-end': ({ ttlMs, fullMs }) =>
    `lease about to expire: ${formatDuration(ttlMs)} left of ${formatDuration(fullMs)}`,
  'fence-fell': ({ oldFence, oldOwner, fence, owner }) =>
    `fencing token decreased from ${oldFence}${of(oldOwner)} to ${fence}${of(owner)}: a resource may accept writes from a stale holder`,
  'fence-repeated': ({ oldOwner, fence, owner }) =>
    `fencing token ${fence}${of(oldOwner)} was reused${of(owner, ' by ')}: a resource cannot distinguish the two holders`,
  'fence-jumped': ({ oldFence, fence, owner }) =>
    `fencing token jumped from ${oldFence} to ${fence}${of(owner)}: too large an increase for the elapsed time`,
};

/** The kind names used in options and JSON. */
export const changeKinds: readonly string[] = Object.keys(sentences);

export function missedSentence({ tokens, writes = 1 }: Omit<MissedNews, 'kind'>): string {
  if (tokens === undefined) {
    return `a holder may have been missed: ${writes} write${writes === 1 ? '' : 's'} between two reads`;
  }
  return `the counter issued ${tokens} token${tokens === 1n ? '' : 's'} whose holder was not seen`;
}

function queueSentence(change: ByKind['queue-grew' | 'queue-shrank']): string {
  const { from, to, appeared, vanished } = change;
  return `${from} → ${to} waiting${list(appeared, ', joined: ')}${list(vanished, ', left: ')}`;
}

function of(owner: string | undefined, before = ' of '): string {
  return owner === undefined ? '' : before + ownerName(owner);
}

/** Formats an owner for display. */
export function ownerName(owner: string): string {
  return owner === '' ? '(empty)' : owner;
}

function list(names: readonly string[], before: string): string {
  return names.length === 0 ? '' : before + names.map(ownerName).join(', ');
}

function withFence(fence: FencingToken | undefined): string {
  return fence === undefined ? '' : `, fence ${fence}`;
}

function fromTo(from: FencingToken | undefined, to: FencingToken | undefined): string {
  if (to === undefined) return '';
  return from === undefined ? `, fence ${to}` : `, fence ${from} → ${to}`;
}

function endedWords(ended: Ended, expired = false): string {
  if (expired) return '; its lease expired';
  switch (ended) {
    case 'before-its-lease':
      return '; released or deleted before its lease ended';
    case 'lease-may-have-ended':
      return '; released, or its lease ended';
    case 'unknown':
      return '';
  }
}
