/** Inspects one lock: resolves its name, reads its record and auxiliary keys, and adds evidence. */
import { renewalFractionsOf } from '../../../locks/conventions/renewal.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import type { LockDetail, LockNote, LockRef } from '../../../locks/model/lock.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import { forcedMatch } from '../../../locks/conventions/recognition.ts';
import type { Sender } from '../client/connection.ts';
import { isAclRefusal } from '../client/errors.ts';
import { isCounterOf } from './counters.ts';
import { gatherEvidence } from './evidence.ts';
import { findField, lockFieldsOf } from './field-locks.ts';
import { leftoversIn } from './release/leftovers.ts';
import type { RecordReader, PartialPage } from './reader.ts';
import {
  ownerOfHelper,
  recognize,
  type RecognizedKey,
  type RedisConventions,
} from '../conventions/recognize.ts';
import { withSiblings, type Incomplete } from './siblings.ts';
import { toSnapshot, type SnapshotContext } from './snapshot.ts';
import { isPartial } from './large-records.ts';
import { requireGrantRead } from './unread.ts';
import type {
  FieldLocks,
  RedisConvention,
  RedisRecord,
  RedisSibling,
} from '../conventions/types.ts';
import { plainRedis } from '../conventions/plain.ts';
import { contentOf, isMarker } from './content.ts';
import { maskSecrets } from '../../../locks/owner-secrets.ts';
import { idleTime, type IdleTime } from './idle-time.ts';
import { valueOf } from '../../../base/domain/known.ts';

export interface InspectContext {
  readonly sender: Sender;
  readonly reader: RecordReader;
  readonly context: SnapshotContext;
  readonly conventions: RedisConventions;
  readonly signal: AbortSignal;
  /** Set for one row of a listing: uses its lock name patterns, and skips expensive requests. */
  readonly listing?: { readonly isLockName: (name: Text) => boolean };
}

/** A record and its convention. `recognized` is undefined if no convention matches. */
export interface Found {
  readonly record: RedisRecord;
  readonly recognized: RecognizedKey | undefined;
  readonly idle: IdleTime;
  readonly notes: readonly LockNote[];
}

/** @throws {UsageError} `wrong-type`, `unknown-convention` */
export async function inspectLock(
  backendContext: InspectContext,
  ref: LockRef,
): Promise<LockDetail | undefined> {
  const found = await findLock(backendContext, ref);
  return found && toDetail(backendContext, found, ref);
}

/** Adds owner evidence and leftovers to a record. */
export async function toDetail(
  backendContext: InspectContext,
  found: Found,
  ref: LockRef,
): Promise<LockDetail> {
  const { record, recognized, idle, notes } = found;
  const snapshot = toSnapshot(
    backendContext.context,
    { ...record, idleMs: valueOf(idle) },
    recognized,
    {
      notes,
      holder: ref.holder,
    },
  );
  return {
    ...snapshot,
    key: record.key,
    renewalFractions:
      recognized &&
      renewalFractionsOf([
        recognized.convention,
        ...recognized.candidates.map((id) => backendContext.conventions.byId(id)),
      ]),
    ...(recognized === undefined && { content: contentOf(record) }),
    ...(recognized === undefined && isMarker(record) && { markerConvention: plainRedis.id }),
    evidence: await gatherEvidence(backendContext, snapshot, idle),
    ...leftoversIn(backendContext.context, record, recognized?.convention),
    facts: factsOf(found, backendContext.context),
  };
}

/** Resolves a name to its record and siblings. Idle times are read first. */
export async function findLock(
  backendContext: InspectContext,
  ref: LockRef,
): Promise<Found | undefined> {
  const { conventions } = backendContext;
  const helper =
    (ref.convention ?? ref.key) === undefined ? ownerOfHelper(ref.name, conventions) : undefined;
  if (helper !== undefined) {
    const lock = await findLock(backendContext, {
      name: helper.lock,
      convention: helper.convention.id,
    });
    return lock && { ...lock, notes: [...lock.notes, helperNote(ref.name)] };
  }
  const forced = ref.convention === undefined ? undefined : conventions.byId(ref.convention);
  const { sender, signal } = backendContext;
  const wanted = (forced === undefined ? conventions.all : [forced]).filter(
    ({ fieldLocks }) => ref.key === undefined || isHashOf(fieldLocks, ref),
  );
  const field = await findField(sender, wanted, ref.name, { signal, forced: forced !== undefined });
  if (field !== undefined)
    return { ...field, idle: { kind: 'unknown', reason: 'the lock shares its key' }, notes: [] };
  // The hash of a field that is gone is not the lock.
  return ref.key !== undefined && wanted.length > 0
    ? undefined
    : findRecord(backendContext, ref, forced);
}

function isHashOf(locks: FieldLocks | undefined, { name, key }: LockRef): boolean {
  return key !== undefined && locks?.hashesOf(name).includes(key) === true;
}

/** Names the locks in a hash that is not a lock itself. */
async function fieldNotes(
  { sender, conventions, signal, listing }: InspectContext,
  record: RedisRecord,
): Promise<readonly LockNote[]> {
  const locks = conventions.all.find((one) => one.fieldLocks?.isHash(record.key))?.fieldLocks;
  if (locks === undefined || record.type !== 'hash' || listing !== undefined) return [];
  const names = await lockFieldsOf(sender, record, locks, { signal });
  const held =
    names.length === 0 ? 'none is held' : `use their names: ${names.slice(0, 10).join(', ')}`;
  const text = `this hash holds data, and its locks are single fields; ${held}`;
  return [{ code: 'holds-locks', severity: 'info', text }];
}

async function findRecord(
  backendContext: InspectContext,
  ref: LockRef,
  forced: RedisConvention | undefined,
): Promise<Found | undefined> {
  const keys = candidateKeys(ref, backendContext.conventions);
  const idle = await idleTime(backendContext, backendContext.listing === undefined ? keys : []);
  const page = await backendContext.reader.available(keys, { signal: backendContext.signal });
  const present = keys.flatMap(
    (key) => page.records.find((one) => one.key === key && one.type !== 'none') ?? [],
  );
  const [record] = surestFirst(backendContext, ref.name, present, forced);
  // Do not silently substitute another key for an unreadable first candidate.
  const first = page.unread.get(keys[0] ?? ref.name);
  if (first !== undefined && (record === undefined || forced !== undefined)) throw first;
  if (record === undefined) return findAbsent(backendContext, page, forced);
  return {
    ...(await readRecognized(backendContext, record, forced)),
    idle: idle.get(record.key) ?? { kind: 'unknown', reason: 'not queried' },
    notes: await fieldNotes(backendContext, record),
  };
}

async function readRecognized(
  backendContext: InspectContext,
  first: RedisRecord,
  forced: RedisConvention | undefined,
): Promise<Pick<Found, 'record' | 'recognized'>> {
  const recognized = recognizedAs(backendContext, first, forced);
  if (forced === undefined && (recognized?.confidence ?? 'low') === 'low') {
    const bySiblings = await recognizeBySiblings(backendContext, first);
    if (bySiblings !== undefined) return bySiblings;
  }
  if (recognized === undefined) return { record: first, recognized };
  const record = await complement(backendContext, first, recognized.convention);
  if (forced !== undefined) return { record, recognized: forcedMatch(forced, record) };
  const refuted = isPartial(first) && recognized.convention.matches(record) === undefined;
  return { record, recognized: refuted ? undefined : recognized };
}

/** Tries the conventions whose records look like ordinary data. A listing can afford only some. */
async function recognizeBySiblings(
  backendContext: InspectContext,
  first: RedisRecord,
): Promise<Pick<Found, 'record' | 'recognized'> | undefined> {
  for (const convention of backendContext.conventions.all) {
    if (backendContext.listing !== undefined && convention.isListedBySiblings !== true) continue;
    if (convention.isAmbiguous?.(first) !== true) continue;
    const record = await complement(backendContext, first, convention);
    const confidence = convention.matches(record);
    if (confidence !== undefined)
      return { record, recognized: { convention, confidence, candidates: [], forced: false } };
  }
  return undefined;
}

/** Prefers the key with the exact name, unless it is not a lock and a derived key is. */
function surestFirst(
  { conventions }: InspectContext,
  name: Text,
  present: readonly RedisRecord[],
  forced: RedisConvention | undefined,
): readonly RedisRecord[] {
  if (forced !== undefined || present.length < 2) return present;
  const byKey = new Map(present.map((record) => [record.key, record]));
  const sure = present.filter((record) => {
    if (isCounterOf(record, byKey, conventions)) return false;
    const found = recognize(record, conventions.isLockName, conventions);
    return found !== undefined && (found.confidence !== 'low' || conventions.isLockName(name));
  });
  return [...sure, ...present];
}

function recognizedAs(
  { conventions, listing }: InspectContext,
  record: RedisRecord,
  forced: RedisConvention | undefined,
): RecognizedKey | undefined {
  return forced === undefined
    ? recognize(record, (listing ?? conventions).isLockName, conventions)
    : force(record, forced);
}

/** The name itself, then the keys that conventions derive from it. */
export function candidateKeys(
  { name, key, convention: id }: LockRef,
  conventions: RedisConventions,
): Text[] {
  if (key !== undefined) return [key];
  const derived = (convention: RedisConvention): Text[] =>
    convention.keyOf === undefined || convention.nameOf?.(name) !== undefined
      ? []
      : [convention.keyOf(name)];
  if (id === undefined) return [...new Set([name, ...conventions.all.flatMap(derived)])];
  const forced = conventions.byId(id);
  const keys = derived(forced);
  // The name itself can be an auxiliary key, such as the counter of a semaphore.
  const siblings = keys.flatMap((one) =>
    forced.siblings({ key: one, type: 'none', ttlMs: undefined }),
  );
  return siblings.some((one) => one.key === name) ? keys : [...new Set([...keys, name])];
}

/** The lock key is absent. If its counter or queue remains, the lock is reported as free. */
async function findAbsent(
  backendContext: InspectContext,
  page: PartialPage,
  forced: RedisConvention | undefined,
): Promise<Found | undefined> {
  const conventions = (forced === undefined ? backendContext.conventions.all : [forced]).filter(
    (one) =>
      one.types.includes('none') &&
      (backendContext.listing === undefined || one.nameOf !== undefined),
  );
  const unmatched: Incomplete[] = [];
  for (const convention of conventions) {
    const candidates = page.records.filter(
      ({ key }) => convention.nameOf === undefined || convention.nameOf(key) !== undefined,
    );
    for (const absent of candidates) {
      const record = await complement(backendContext, absent, convention);
      const confidence = convention.matches(record);
      if (confidence === undefined) {
        unmatched.push({ record, convention });
        continue;
      }
      return {
        record,
        recognized: { convention, confidence, candidates: [], forced: forced !== undefined },
        idle: { kind: 'unknown', reason: 'the lock key does not exist' },
        notes: [],
      };
    }
  }
  // Ignore ACL denials, which are common for other conventions' keys. Report other failures.
  for (const error of page.unread.values()) if (!isAclRefusal(error)) throw error;
  for (const { record, convention } of unmatched) requireGrantRead(record, convention);
  return undefined;
}

async function complement(
  { sender, reader, signal }: InspectContext,
  record: RedisRecord,
  convention: RedisConvention,
): Promise<RedisRecord> {
  const [complete] = await withSiblings(sender, reader, [{ record, convention }], { signal });
  return complete ?? record;
}

function force(record: RedisRecord, convention: RedisConvention): RecognizedKey {
  if (!convention.types.includes(record.type)) {
    const wanted = convention.types.filter((type) => type !== 'none').join(' or ');
    throw new UsageError(
      `the key "${record.key}" is a ${record.type}, but a ${convention.title} must be a ${wanted}: that library's lock attempts fail with WRONGTYPE`,
      {
        code: 'wrong-type',
        hint: 'the key is used for other data; run the command without --convention to see it',
      },
    );
  }
  return forcedMatch(convention, record);
}

function helperNote(requested: Text): LockNote {
  return {
    code: 'asked-for-helper',
    severity: 'info',
    text: `${requested} is an auxiliary key of this lock`,
  };
}

function factsOf({ record, recognized }: Found, context: SnapshotContext): Record<string, string> {
  const facts: Record<string, string> = {
    key: record.key,
    type: record.type,
    database: String(context.database),
    pttlMs: record.ttlMs === undefined ? 'none' : String(record.ttlMs),
    layout: recognized?.convention.id ?? 'none',
  };
  if (record.value !== undefined) facts['value'] = maskSecrets(record.value);
  if (record.tooBig !== undefined) facts['tooBig'] = String(record.tooBig);
  for (const [name, value] of record.fields ?? [])
    facts[`field ${maskSecrets(name)}`] = maskSecrets(value);
  for (const one of record.siblings.values()) facts[`beside ${one.key}`] = siblingFact(one);
  return facts;
}

function siblingFact(one: RedisSibling): string {
  if (one.subscribers !== undefined) {
    return one.subscribers.kind === 'unknown'
      ? 'channel'
      : `channel, ${one.subscribers.value} subscribers`;
  }
  const ttl = one.ttlMs === undefined ? 'no TTL' : `${one.ttlMs} ms left`;
  const content =
    one.value ?? (one.memberCount === undefined ? undefined : `${one.memberCount} members`);
  return parseText([one.type, content, ttl].filter((part) => part !== undefined).join(', '));
}
