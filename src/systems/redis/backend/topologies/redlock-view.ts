/**
 * Combines the copies of a lock on independent servers. The holder is the owner with a majority. An
 * unreadable server counts neither for nor against an owner. Pure.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { FencepostError, TargetError } from '../../../../base/domain/errors.ts';
import type { FenceRecord } from '../../../../locks/model/fence.ts';
import { known, unknown, valueOf, type Known, partial } from '../../../../base/domain/known.ts';
import type { Lease } from '../../../../locks/model/lease.ts';
import type {
  IdentityRecord,
  LockIdentity,
  LockNote,
  LockSnapshot,
  LockState,
  ServerCopy,
  ServerView,
  LockRef,
} from '../../../../locks/model/lock.ts';
import { formatDuration } from '../../../../base/domain/duration.ts';
import { parseIdentityRecord } from '../../../../locks/identity-record.ts';
import {
  countVotes,
  leaseOfVote,
  majorityOf,
  nthLongest,
  selectVote,
  type Vote,
} from './redlock-votes.ts';
import type { Text } from '../../../../base/domain/text.ts';
import type { GrantMarks } from '../../../../locks/model/grant-marks.ts';

/** The state of a lock on one server. */
export type NodeView =
  | { readonly kind: 'has'; readonly endpoint: string; readonly lock: LockSnapshot }
  | { readonly kind: 'lacks'; readonly endpoint: string }
  | { readonly kind: 'unread'; readonly endpoint: string; readonly why: string };

/**
 * Returns undefined if no readable server has the lock.
 * @param named the owner selected with `--holder`
 */
export function combine(views: readonly NodeView[], named?: Text): LockSnapshot | undefined {
  const copies = views.filter((view) => view.kind === 'has');
  const votes = countVotes(copies);
  const majority = majorityOf(views.length);
  const selected = selectVote(votes, majority, named);
  const [base] = (selected ?? votes[0])?.copies ?? copies;
  if (base === undefined) return undefined;
  const held = votes.filter((vote) => vote.copies.length >= majority);
  const counted = held.length > 0 ? held : votes;
  const lease = nthLongest(
    counted.map((vote) => leaseOfVote(vote, majority)),
    1,
  );
  // Stray copies of other owners are notes while one owner holds the lock.
  const shown = selected !== undefined && selected === votes[0] ? counted : votes;
  return {
    ...base.lock,
    ref: refOf(base.lock.ref, named),
    state: stateOf(views, votes, lease) ?? base.lock.state,
    holders: holdersOf(views, shown),
    lease,
    bounds: boundsOf(copies.map(({ lock }) => lock)),
    notes: [...base.lock.notes, ...notesOf(views, votes[0])],
    identity: identityOf(views, selected),
    server: serverOf(views),
  };
}

/** A holder may reach only some of the servers, so the copy with the latest access counts. */
function boundsOf(copies: readonly LockSnapshot[]): LockSnapshot['bounds'] {
  const idleMs = ({ bounds }: LockSnapshot): number => bounds?.held?.minMs ?? 0;
  return copies.toSorted((a, b) => idleMs(a) - idleMs(b))[0]?.bounds;
}

/** A holder that one server selected by itself does not apply to the others. */
function refOf({ name, convention }: LockRef, holder: Text | undefined): LockRef {
  return {
    name,
    ...(convention === undefined ? {} : { convention }),
    ...(holder === undefined ? {} : { holder }),
  };
}

function holdersOf(views: readonly NodeView[], votes: readonly Vote[]): LockSnapshot['holders'] {
  const majority = majorityOf(views.length);
  const holders = votes.flatMap((vote) => {
    const { holder } = vote;
    if (holder === undefined) return [];
    const ownLease = votes.length > 1 || holder.lease !== undefined;
    return [ownLease ? { ...holder, lease: leaseOfVote(vote, majority) } : holder];
  });
  const gap = votes
    .flatMap(({ copies }) => copies.map(({ lock }) => lock.holders))
    .find((one) => one.kind !== 'known');
  if (gap !== undefined) return holders.length === 0 ? gap : partial(holders, gap.reason);
  return mayHoldElsewhere(views, 0)
    ? partial(holders, 'a majority of the servers could not be read')
    : known(holders);
}

function ownerOf(lock: LockSnapshot): string {
  return (valueOf(lock.holders) ?? []).map(({ owner }) => owner).join(' ');
}

/** Undefined if the records have no holders: their own state applies. */
function stateOf(
  views: readonly NodeView[],
  votes: readonly Vote[],
  lease: Lease,
): LockState | undefined {
  const copies = votes[0]?.copies ?? [];
  if (copies.length >= majorityOf(views.length)) {
    const other = copies.find(({ lock }) => lock.state !== 'held' && lock.state !== 'no-ttl');
    return other?.lock.state ?? (lease.kind === 'never' ? 'no-ttl' : 'held');
  }
  if (mayHoldElsewhere(views, copies.length)) return 'unknown';
  if (votes.length === 0) return undefined;
  return votes.length > 1 ? 'split' : 'partial';
}

/** Whether the unread servers could complete a majority. */
function mayHoldElsewhere(views: readonly NodeView[], copies: number): boolean {
  const unread = views.filter(({ kind }) => kind === 'unread').length;
  return copies + unread >= majorityOf(views.length);
}

/** The count of the leading owner, and one note for each server that differs. */
function notesOf(views: readonly NodeView[], leading: Vote | undefined): readonly LockNote[] {
  const majority = majorityOf(views.length);
  const endpoints = leading?.copies.map(({ endpoint }) => endpoint) ?? [];
  const holds = endpoints.length >= majority;
  const owner = leading === undefined ? 'nobody' : (leading.holder?.owner ?? 'an unknown owner');
  const short = mayHoldElsewhere(views, endpoints.length)
    ? `, and needs ${majority}: the unreadable servers may complete its majority`
    : `, and needs ${majority}: no holder is confirmed`;
  return [
    {
      code: 'majority',
      severity: holds ? 'info' : 'warn',
      text: `${owner} has the lock key on ${endpoints.length} of ${views.length} servers${holds ? '' : short}`,
    },
    ...views.flatMap((view): LockNote[] =>
      view.kind === 'has' && view.lock.state !== 'free' && !endpoints.includes(view.endpoint)
        ? [{ code: 'other-owner', severity: 'warn', text: `${view.endpoint}: ${lineOf(view)}` }]
        : [],
    ),
    ...views
      .filter((view) => view.kind === 'unread')
      .map(({ endpoint, why }): LockNote => ({
        code: 'unread-server',
        severity: 'warn',
        text: `${endpoint} could not be read: ${why}`,
      })),
  ];
}

/** Each server's record and clock offset, in server order. */
export function copiesOf(
  views: readonly NodeView[],
  clocks: readonly (Known<number> | FencepostError)[],
): readonly ServerCopy[] {
  return views.map((view, index) => {
    const clock = clocks[index];
    return {
      endpoint: view.endpoint,
      record: recordOf(view),
      clockOffsetMs:
        clock === undefined || clock instanceof FencepostError
          ? unknown(clock?.message ?? 'the server was not queried')
          : clock,
    };
  });
}

function recordOf(view: NodeView): ServerCopy['record'] {
  if (view.kind === 'unread') return unknown(view.why);
  if (view.kind === 'lacks') return known('none');
  return known({ owner: ownerOf(view.lock), lease: view.lock.lease });
}

/** Describes one server's copy for a note, such as `7a02…, 12s left`. */
function lineOf(view: NodeView): string {
  if (view.kind === 'lacks') return 'no record';
  if (view.kind === 'unread') return `unread: ${view.why}`;
  const { lease } = view.lock;
  const left = lease.kind === 'ttl' ? `${formatDuration(lease.ttlMs)} left` : 'no TTL';
  return `${ownerOf(view.lock)}, ${left}`;
}

function serverOf(views: readonly NodeView[]): ServerView {
  const readable = views.filter(({ kind }) => kind !== 'unread');
  const roles = views.flatMap((view) =>
    view.kind === 'has' ? [valueOf(view.lock.server.role) ?? '?'] : [],
  );
  const odd = roles.find((role) => role !== 'primary');
  return {
    endpoint: views.map(({ endpoint }) => endpoint).join(','),
    role: odd === undefined ? known('primary') : unknown(`one of the servers is a ${odd}`),
    via: `${readable.length} of ${views.length} servers read`,
    doubts: views.flatMap((view) =>
      view.kind === 'unread' ? [`${view.endpoint} could not be read: ${view.why}`] : [],
    ),
  };
}

const shape = z.strictObject({
  nodes: z.number().int().positive(),
  grants: z.array(
    z.strictObject({
      endpoint: z.string(),
      expect: z.string(),
      record: z.custom<IdentityRecord>((value) => typeof value === 'string'),
    }),
  ),
});

/** The grants of the selected owner, one for each server that has it. */
export interface RedlockIdentity {
  readonly nodes: number;
  readonly grants: readonly (LockIdentity & { readonly endpoint: string })[];
}

function identityOf(
  views: readonly NodeView[],
  selected: Vote | undefined,
): LockIdentity | undefined {
  if (selected === undefined) return undefined;
  const grants = selected.copies.flatMap(({ endpoint, lock }) => {
    if (lock.identity === undefined) return [];
    const { expect, record } = lock.identity;
    return [{ endpoint, expect, record }];
  });
  if (grants.length < selected.copies.length) return undefined;
  // Equal copies give the same token, whichever of the servers could be read.
  const digest = createHash('sha256')
    .update([...new Set(grants.map(({ expect }) => expect))].sort().join(' '))
    .digest('hex');
  const record = JSON.stringify({ nodes: views.length, grants }) as IdentityRecord;
  return { expect: `rl1.${digest.slice(0, 8)}`, record, marks: latestMarks(selected) };
}

/** A new grant or a renewal on any server moves the latest deadline. Each server has its own counter. */
function latestMarks({ copies }: Vote): GrantMarks | undefined {
  const deadlineMs = ({ lease }: GrantMarks): number =>
    lease?.kind === 'deadline' ? lease.atMs : 0;
  const [latest] = copies
    .flatMap(({ lock }) => lock.identity?.marks ?? [])
    .sort((a, b) => deadlineMs(b) - deadlineMs(a));
  return latest && { readAtMs: latest.readAtMs, lease: latest.lease };
}

/** @throws {InternalError} if the identity belongs to another backend */
export function readRedlockIdentity(identity: IdentityRecord): RedlockIdentity {
  return parseIdentityRecord(identity, shape, 'Redlock');
}

/** A history that contains only the current holders. */
export function heldRecords(views: readonly NodeView[]): readonly FenceRecord[] {
  const lock = combine(views);
  if (lock === undefined) return [];
  return (valueOf(lock.holders) ?? []).map((holder) => ({
    fence: lock.fence,
    owner: known(holder.owner),
    grantedAt: unknown('the record has no acquisition time'),
    ended: { how: 'holding' },
    source: 'current record',
  }));
}

/** A lock cannot be reported as free while a majority is unreadable. */
export function majorityUnread(
  display: string,
  servers: number,
  whys: readonly string[],
): TargetError {
  return new TargetError(
    `${whys.length} of ${servers} servers of ${display} cannot be read: ${whys[0] ?? ''}`,
    {
      code: 'target-unreachable',
      hint: 'a majority of the servers must respond to show that a lock is free',
      definite: true,
    },
  );
}
