/** The locks that a test saw, for the audit of a server on which the program does not hold them now. */
import { mapKnown, unknown } from '../../base/domain/known.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Holder } from '../model/holder.ts';
import type { Lease } from '../model/lease.ts';
import type { LockSnapshot } from '../model/lock.ts';

const testServer = 'the test';
const notKept = unknown('the test does not keep it');
/** The notes that checks read. They quote no value. */
const auditedNotes: readonly string[] = ['weak-owner', 'split-slots'];

export function isFromTest({ server }: LockSnapshot): boolean {
  return server.endpoint === testServer;
}

/** Keeps what the program decides, and drops its secrets and what belongs to the servers of the test. */
export function testedLock(lock: LockSnapshot): LockSnapshot {
  const { ref, state, recognition, mode, fence, helpers } = lock;
  return {
    ref: { name: ref.name },
    state,
    recognition,
    mode,
    holders: mapKnown(lock.holders, (all) => all.map(anonymous)),
    lease: withoutId(lock.lease),
    waiters: { kind: 'exact', list: [] },
    fence: fence.kind === 'token' ? { ...fence, token: 0n } : fence,
    heldForMs: notKept,
    helpers,
    notes: lock.notes.filter(({ code }) => auditedNotes.includes(code)),
    identity: undefined,
    server: { endpoint: testServer, role: notKept },
  };
}

/** A holder whose record has no data has the name of that record as its owner. */
function anonymous({ owner, record, place, holds }: Holder): Holder {
  const hidden = 'hidden' as Text;
  return {
    owner: hidden,
    place: mapKnown(place, ({ source }) => ({ source })),
    holds,
    ...(owner === record && { record: hidden }),
  };
}

function withoutId(lease: Lease): Lease {
  if (lease.kind !== 'ttl') return lease;
  const { kind, ttlMs, grantedMs, shared } = lease;
  return { kind, ttlMs, grantedMs, ...(shared && { shared }) };
}
