/** Interprets the claims on one session lock. */
import { known, partial, unknown, type Known } from '../../../base/domain/known.ts';
import type { Holder, Waiters } from '../../../locks/model/holder.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import type { LockNote, LockRef, LockSnapshot, Recognition } from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { sessionLockId } from '../conventions/built-in.ts';
import type { SessionClaim, Claims, Gap, Reader, DatabaseSession } from './dialect.ts';
import { GrantIdentity } from './grant.ts';
import type { Origin } from './row-snapshot.ts';
import type { WaitGraph } from './wait-graph.ts';
import { atLeast } from '../../../locks/model/times.ts';

export interface SessionLock {
  readonly ref: LockRef;
  readonly recognition: Recognition;
  readonly claims: readonly SessionClaim[];
  readonly waitersGap: Gap | undefined;
  readonly isMigration: boolean;
  /** The transaction of a blocker. */
  readonly transaction?: string | undefined;
}

export function ownerOf({ session }: SessionClaim): Text {
  return stringToText('id' in session ? session.id : session.label);
}

export function describeSession({ id, details }: DatabaseSession): string {
  const visible = Object.entries(details).filter(([, value]) => value !== null && value !== '');
  return stringToText([`session ${id}`, ...visible.map((entry) => entry.join(' '))].join(', '));
}

const idleResolutionMs = 1000;

/** A statement took the lock, so it has been held for at least as long as its session has been idle. */
function boundsOf(holder: SessionLock['claims'][number] | undefined): LockSnapshot['bounds'] {
  if (holder === undefined || !('id' in holder.session)) return undefined;
  return { held: atLeast((holder.session.idleMs ?? 0) - idleResolutionMs) };
}

/** @param all every claim on the server, to name the other locks of the holder */
export function sessionSnapshot(
  lock: SessionLock,
  reader: Reader & Origin,
  graph: WaitGraph,
  all?: Claims,
): LockSnapshot {
  const { ref, claims } = lock;
  // A session can hold one key in both modes. Its exclusive hold comes last, and so it is kept.
  const granted = claims
    .filter((claim) => claim.granted)
    .sort((a, b) => Number(b.shared) - Number(a.shared));
  const holders = [...new Map(granted.map((claim) => [ownerOf(claim), claim])).values()];
  const selected = holders.filter((claim) => (ref.holder ?? ownerOf(claim)) === ownerOf(claim));
  const only = selected.length === 1 ? selected[0] : undefined;
  const { generation } = reader.connection;
  const count = lock.recognition.convention === sessionLockId && ({ mayHoldMore: true } as const);
  return {
    ref,
    state: holders.length === 0 ? 'orphan-waiters' : 'held',
    recognition: lock.recognition,
    mode: holders.some(({ shared }) => shared) ? 'shared' : 'exclusive',
    holders: known(holders.map((claim) => ({ ...participant(claim), holds: 1, ...count }))),
    lease:
      only === undefined
        ? {
            kind: 'unknown',
            reason: 'each holder keeps the lock until it unlocks or its session ends',
          }
        : leaseOf(only, all),
    waiters: waitersOf(lock, graph),
    fence: { kind: 'none' },
    heldForMs: unknown('the server does not record when it granted the lock'),
    bounds: boundsOf(only),
    ageSource: 'server',
    helpers: [],
    notes: [
      ...holders.flatMap((claim) => holderNotes(claim, reader)),
      ...(lock.isMigration ? [migrationNote(lock)] : []),
    ],
    identity:
      only !== undefined && 'id' in only.session
        ? new GrantIdentity(reader.clusterId, {
            session: only.session,
            condition: only.condition,
            transaction: lock.transaction,
            generation,
          })
        : undefined,
    server: reader.server,
  };
}

function migrationNote({ recognition }: SessionLock): LockNote {
  const text = `${recognition.title}: no other migration can start until the holder finishes or its session ends`;
  return { code: 'migration-lock', severity: 'warn', text };
}

function participant(claim: SessionClaim): Omit<Holder, 'holds'> {
  const host = 'id' in claim.session ? claim.session.host : null;
  const application = 'id' in claim.session ? (claim.session.details['application'] ?? '') : '';
  return {
    owner: ownerOf(claim),
    application: application === '' ? undefined : stringToText(application),
    place:
      host === null
        ? unknown(
            'id' in claim.session
              ? 'the server shows no client address to this account'
              : claim.session.reason,
          )
        : known({ host: stringToText(host), source: 'session' }),
    ...(claim.shared ? { mode: 'read' } : {}),
  };
}

function leaseOf(claim: SessionClaim, all?: Claims): Lease {
  const { session } = claim;
  if (!('id' in session))
    return { kind: 'unknown', reason: session.reason, remedy: session.remedy };
  return {
    kind: 'session',
    sessionId: ownerOf(claim),
    timeoutMs: unknown('the session has no timeout: it lasts as long as its connection'),
    ...(all && { shared: otherLocks(claim, all) }),
  };
}

function otherLocks(holder: SessionClaim, { claims, locksGap }: Claims): Known<readonly Text[]> {
  const held = claims.filter(
    (claim) => claim.granted && claim.name !== holder.name && ownerOf(claim) === ownerOf(holder),
  );
  const names = [...new Set(held.map(({ name }) => name))];
  if (locksGap === undefined) return known(names);
  return names.length > 0
    ? partial(names, locksGap.reason, locksGap.remedy)
    : unknown(locksGap.reason, locksGap.remedy);
}

function waitersOf({ claims, waitersGap }: SessionLock, { sessions, waits }: WaitGraph): Waiters {
  if (waitersGap !== undefined) return { kind: 'unknown', ...waitersGap };
  const list = claims
    .filter(({ granted }) => !granted)
    .map((claim, index) => {
      const application = sessions.get(ownerOf(claim))?.details['application'] ?? '';
      return {
        ...participant(claim),
        position: index + 1,
        application: application === '' ? undefined : stringToText(application),
        waitedMs: waits.get(ownerOf(claim))?.waitedMs,
      };
    });
  return { kind: 'exact', list, omits: 'a session that only tries the lock joins no queue' };
}

function holderNotes({ session }: SessionClaim, { database }: Reader): readonly LockNote[] {
  if (!('id' in session))
    return [{ code: 'no-session', severity: 'warn', text: `${session.reason}; ${session.remedy}` }];
  // fencepost takes no locks, so its own session can only have inherited this one.
  if (session.id !== database.sessionId) return [];
  return [
    {
      code: 'stranded-in-pool',
      severity: 'warn',
      text: 'a pooler shares the session that holds this lock, so every client on that session can acquire it too',
    },
  ];
}
