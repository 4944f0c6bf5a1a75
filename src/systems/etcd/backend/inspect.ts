/** Inspects one lock: its record, the leases in its queue, and evidence of owner liveness. */
import type {
  LockDetail,
  LockNote,
  LockRef,
  LockSnapshot,
  OwnerEvidence,
} from '../../../locks/model/lock.ts';
import { known, unknown } from '../../../base/domain/known.ts';
import { detachedLease, isOnOwnLease, leaseHex } from '../conventions/queue.ts';
import { sharedOwnerNote } from '../../../locks/conventions/owner-shape.ts';
import { findLock, type Found } from './find.ts';
import { frontOfQueue, readLeases, type LeaseState } from './leases.ts';
import { readServerView } from './server-view.ts';
import { holderOf } from './other-keys.ts';
import { toSnapshot } from './snapshot.ts';
import type { EtcdContext } from './context.ts';
import { withNamedHolder } from '../../../locks/named-holder.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';
import { maskSecrets } from '../../../locks/owner-secrets.ts';
import { renewalFractionsOf } from '../../../locks/conventions/renewal.ts';

/** @throws {UsageError} `wrong-type`, `unknown-convention` */
export async function inspectLock(
  context: EtcdContext,
  ref: LockRef,
  signal: AbortSignal,
): Promise<LockDetail | undefined> {
  const { connection } = context;
  const view = await readServerView(connection, signal);
  const found = await findLock(context, ref, signal);
  if (found === undefined) return undefined;
  const { record, recognized, notes } = found;
  const leases = frontOfQueue(record).map((key) => detachedLease(key) ?? key.lease);
  const states = await readLeases(connection, leases, { keys: true, signal });
  const snapshot = toSnapshot(view, record, recognized, states, [...notes, ...ownerNotes(found)]);
  const holder = holderOf(record, recognized);
  return {
    ...withNamedHolder(snapshot, ref.holder),
    renewalFractions:
      recognized &&
      renewalFractionsOf([
        recognized.convention,
        ...recognized.candidates.map((id) => context.conventions.byId(id)),
      ]),
    evidence: evidenceOf(snapshot, holder, record, states),
    facts: factsOf(found, holder),
  };
}

function ownerNotes({ record, recognized }: Found): readonly LockNote[] {
  return recognized?.convention.decode(record).weakOwner === true
    ? [sharedOwnerNote('the key’s unique revisions')]
    : [];
}

function evidenceOf(
  snapshot: LockSnapshot,
  holder: EtcdKey | undefined,
  record: EtcdRecord,
  states: ReadonlyMap<bigint, LeaseState>,
): readonly OwnerEvidence[] {
  if (holder === undefined || snapshot.identity === undefined) return [];
  const connection: OwnerEvidence = {
    name: 'owner-connection',
    source: 'etcd',
    points: 'none',
    finding: unknown('etcd does not report which client keeps a lease alive'),
  };
  const lease =
    detachedEvidence(holder, record, states) ?? leaseEvidence(holder, states.get(holder.lease));
  return [connection, lease];
}

/** A key that has lost its lease still names the session of its holder. */
function detachedEvidence(
  holder: EtcdKey,
  { keys }: EtcdRecord,
  states: ReadonlyMap<bigint, LeaseState>,
): OwnerEvidence | undefined {
  const lease = detachedLease(holder);
  if (lease === undefined) return undefined;
  const base = { name: 'lease', source: 'LeaseTimeToLive' } as const;
  const subject = `lease ${leaseHex(lease)}, which the key is named after,`;
  const kind = states.get(lease)?.kind;
  if (kind === 'living')
    return { ...base, points: 'likely-alive', finding: known(`${subject} is still running`) };
  if (kind !== 'gone') return undefined;
  // Only another contender shows that the names in this queue are lease IDs.
  const points = keys.some(isOnOwnLease) ? 'likely-dead' : 'none';
  return { ...base, points, finding: known(`${subject} does not exist`) };
}

function leaseEvidence(holder: EtcdKey, state: LeaseState | undefined): OwnerEvidence {
  const base = { name: 'lease', source: 'LeaseTimeToLive' } as const;
  if (state === undefined) {
    const finding = known('the key stays after its client stops');
    return { ...base, points: 'none', finding };
  }
  if (state.kind === 'unknown') return { ...base, points: 'none', finding: state };
  if (state.kind === 'gone') {
    const finding = known(`lease ${leaseHex(holder.lease)} has ended`);
    return { ...base, points: 'likely-dead', finding };
  }
  const finding = known(
    `lease ${leaseHex(holder.lease)} has ${state.ttlMs / 1000} s left of ${state.grantedMs / 1000} s`,
  );
  return { ...base, points: 'none', finding };
}

function factsOf(found: Found, holder: EtcdKey | undefined): Readonly<Record<string, string>> {
  const facts: Record<string, string> = {
    clusterId: found.clusterId,
    memberId: found.memberId,
    raftTerm: String(found.raftTerm),
    revision: String(found.revision),
    layout: found.recognized?.convention.id ?? 'none',
    contenders: String(found.record.keys.length),
  };
  if (holder === undefined) return facts;
  return {
    ...facts,
    key: holder.key,
    value: maskSecrets(holder.value),
    createRevision: String(holder.createRevision),
    modRevision: String(holder.modRevision),
    version: String(holder.version),
    lease: holder.lease === 0n ? 'none' : leaseHex(holder.lease),
  };
}
