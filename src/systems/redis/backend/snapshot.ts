/** Builds a `LockSnapshot` from a raw record and its convention. */
import type { Lease } from '../../../locks/model/lease.ts';
import { unknown, valueOf } from '../../../base/domain/known.ts';
import type {
  LockIdentity,
  LockNote,
  LockRef,
  LockSnapshot,
  ServerView,
} from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { toRecognition, undecoded } from '../../../locks/conventions/recognition.ts';
import { hasRunOut } from '../conventions/parts.ts';
import { toIdentity, type GrantSource } from './release/identity.ts';
import type { RecognizedKey } from '../conventions/recognize.ts';
import { decodeRead, unreadHolders } from './unread.ts';
import type { RedisConvention, RedisRecord } from '../conventions/types.ts';
import { maskSecrets, withMaskedOwners } from '../../../locks/owner-secrets.ts';
import { atLeast } from '../../../locks/model/times.ts';
import { bindingSchedule } from '../../../locks/conventions/renewal.ts';
import { minIdleMs, mayOverstateIdle } from './idle-time.ts';

export interface SnapshotContext extends GrantSource {
  readonly server: ServerView;
  readonly uptimeMs?: number | undefined;
  /** Changes with each reconnect. It stands in for a run ID that the server does not report. */
  readonly socketNumber?: number;
  /** Redis Cluster only: the hash slot of a key. */
  readonly slotOf?: (key: Text) => number;
}

/** `recognized` is undefined for a record that matches no convention. */
export function toSnapshot(
  context: SnapshotContext,
  record: RedisRecord,
  recognized: RecognizedKey | undefined,
  { notes = [], holder: named }: { notes?: readonly LockNote[]; holder?: Text | undefined } = {},
): LockSnapshot {
  const read =
    recognized === undefined ? undecoded(record.type) : decodeRead(record, recognized.convention);
  const decoded = withMaskedOwners(read);
  const holder = named ?? onlyExpired(decoded);
  const ref = refOf(record, recognized, holder);
  const times = idleTimes(context, record, decoded, recognized);
  const recognition = toRecognition(recognized, decoded.title);
  const hasJob = mayHaveJob(recognized, ref);
  return {
    ref,
    state: decoded.state,
    recognition,
    mode: decoded.mode,
    holders: decoded.holders,
    lease: leaseOf(record, decoded),
    waiters: decoded.waiters,
    fence: decoded.fence,
    heldForMs: decoded.heldForMs,
    ...times,
    ageSource: 'estimate',
    mayHaveJob: hasJob,
    heldThrough: hasJob && heldThrough(record, decoded, times),
    mayRenewIrregularly: bindingSchedule(recognized?.convention.renewal) === undefined,
    mayOthersExtend: !namesLibrary(recognition),
    helpers: decoded.helpers,
    notes: [...decoded.notes, ...notes, ...splitNotes(context, record, decoded)],
    // The leftovers of an ended hold are not a grant.
    identity:
      recognized === undefined || !hasGrant(decoded, named)
        ? undefined
        : identityOf(context, record, recognized.convention, storedOwner(read, holder)),
    server:
      context.slotOf === undefined
        ? context.server
        : { ...context.server, slot: context.slotOf(record.key) },
  };
}

/** These formats are written by any library. */
const genericConventions: readonly string[] = ['plain', 'uuid-string'];

function namesLibrary({ convention, confidence, forced }: LockSnapshot['recognition']): boolean {
  return !genericConventions.includes(convention) && (forced || confidence !== 'low');
}

function mayHaveJob(recognized: RecognizedKey | undefined, { name }: LockRef): true | undefined {
  return recognized?.convention.job?.scopeOf(name) === undefined ? undefined : true;
}

/** Of several holders, the record states the age of the oldest, which says nothing about the others. */
function heldThrough(
  { serverTimeMs }: RedisRecord,
  { heldForMs, mode }: Decoded,
  { bounds, mayOverstate }: Pick<LockSnapshot, 'bounds' | 'mayOverstate'>,
): LockSnapshot['heldThrough'] {
  const toMs = valueOf(serverTimeMs);
  const storedMs = mode === 'exclusive' ? valueOf(heldForMs) : undefined;
  const idleMs = mayOverstate === true ? undefined : bounds?.held?.minMs;
  const heldMs = storedMs ?? idleMs;
  return toMs === undefined || heldMs === undefined ? undefined : { fromMs: toMs - heldMs, toMs };
}

/** A lock with a part for each holder can be granted and renewed in its other keys. */
function idleTimes(
  { uptimeMs }: SnapshotContext,
  record: RedisRecord,
  { state, mode }: Decoded,
  recognized: RecognizedKey | undefined,
): Pick<LockSnapshot, 'bounds' | 'mayOverstate'> {
  const mayOverstate = recognized && mayOverstateIdle(record, recognized, uptimeMs);
  const hasParts = recognized?.convention.grantOf !== undefined && mode !== 'exclusive';
  const held = atLeast(minIdleMs(record, uptimeMs));
  if (held === undefined || recognized === undefined || state === 'free' || hasParts)
    return { bounds: undefined, mayOverstate };
  const sinceRenewal = mayOverstate === true || record.ttlMs === undefined ? undefined : held;
  return { bounds: { held, sinceRenewal }, mayOverstate };
}

function hasGrant({ state, holders }: Decoded, named: Text | undefined): boolean {
  if (state === 'free') return false;
  return named === undefined || (valueOf(holders) ?? []).some(({ owner }) => owner === named);
}

/** Warns about auxiliary keys in another slot, which cannot be updated atomically with the lock. */
function splitNotes(
  { slotOf }: SnapshotContext,
  { key }: RedisRecord,
  { helpers }: Decoded,
): readonly LockNote[] {
  const apart = slotOf === undefined ? [] : helpers.filter((one) => slotOf(one) !== slotOf(key));
  return apart.length === 0
    ? []
    : [
        {
          code: 'split-slots',
          severity: 'warn',
          text: `${apart.join(', ')} ${apart.length === 1 ? 'lies' : 'lie'} in another hash slot than the lock: they cannot be updated atomically`,
        },
      ];
}

/** The lock's display name, plus the convention and holder needed to find it again. */
function refOf(
  { key, field }: RedisRecord,
  recognized: RecognizedKey | undefined,
  holder: Text | undefined,
): LockRef {
  const name = field ?? recognized?.convention.nameOf?.(key);
  return {
    ...(recognized === undefined || (name === undefined && !recognized.forced)
      ? { name: key }
      : { name: name ?? key, convention: recognized.convention.id }),
    ...(holder === undefined ? {} : { holder }),
  };
}

/** If exactly one of several holders has expired, it is the default for a release. */
function onlyExpired({ holders }: Decoded): Text | undefined {
  const all = valueOf(holders) ?? [];
  if (all.length < 2) return undefined;
  const expired = all.filter(({ lease }) => hasRunOut(lease));
  return expired.length === 1 ? expired[0]?.owner : undefined;
}

/** The selected owner, or else the only one, without its masks. Undefined if there are several. */
function storedOwner({ holders }: Decoded, selected: Text | undefined): Text | undefined {
  const owners = new Set(
    (valueOf(holders) ?? [])
      .map(({ owner }) => owner)
      .filter((owner) => selected === undefined || maskSecrets(owner) === selected),
  );
  return owners.size === 1 ? [...owners][0] : undefined;
}

/** Undefined if the record is absent or incomplete, because a release could not compare it. */
function identityOf(
  context: SnapshotContext,
  record: RedisRecord,
  convention: RedisConvention,
  holder: Text | undefined,
): LockIdentity | undefined {
  if (unreadHolders(record, convention) !== undefined) return undefined;
  if (convention.grantOf === undefined) {
    const whole = record.value !== undefined || record.fields !== undefined;
    return whole ? toIdentity(context, convention, record) : undefined;
  }
  return convention.grantOf(record, holder) === undefined
    ? undefined
    : toIdentity(context, convention, record, holder);
}

function leaseOf(record: RedisRecord, decoded: Decoded): Lease {
  if (decoded.lease !== undefined) return decoded.lease;
  if (record.type === 'none') return { kind: 'unknown', reason: 'the lock is free' };
  if (record.ttlMs === undefined) return { kind: 'never' };
  const own = decoded.holders.kind === 'known' ? decoded.holders.value[0]?.lease : undefined;
  const grantedMs =
    own?.kind === 'ttl' ? own.grantedMs : unknown('Redis stores only the remaining TTL');
  return { kind: 'ttl', ttlMs: record.ttlMs, grantedMs };
}

/** The distinct owner tokens of a snapshot, for detecting shared owners. */
export function ownersOf(snapshot: LockSnapshot): readonly string[] {
  const owners = (valueOf(snapshot.holders) ?? []).map((holder) => holder.owner);
  return owners.length < 2 ? owners : [...new Set(owners)];
}
