/** Finds the record behind a name: a queue of keys under `name/`, or the key `name` itself. */
import { FencepostError, UsageError } from '../../../base/domain/errors.ts';
import type { LockNote, LockRef } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import { confidenceRank, forcedMatch } from '../../../locks/conventions/recognition.ts';
import { withWitness } from '../../../locks/conventions/witness.ts';
import { queueRange } from '../client/key-range.ts';
import { statusCall, type ReplyHeader } from '../client/reads.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { isOnOwnLease, olderKey, queueOf } from '../conventions/queue.ts';
import { readKey, readRange } from './range.ts';
import { recognize, type EtcdConventions, type Recognized } from './recognize.ts';
import { explainRefusal } from './refusal.ts';
import type { EtcdContext } from './context.ts';
import type { EtcdConvention, EtcdKey, EtcdRecord } from '../conventions/types.ts';

/** A record and its convention. `recognized` is undefined if no convention matches. */
export interface Found extends ReplyHeader {
  readonly record: EtcdRecord;
  readonly recognized: Recognized | undefined;
  readonly notes: readonly LockNote[];
}

/** @throws {UsageError} `wrong-type`, `unknown-convention` */
export async function findLock(
  context: EtcdContext,
  ref: LockRef,
  signal: AbortSignal,
): Promise<Found | undefined> {
  const { connection, conventions } = context;
  const forced = ref.convention === undefined ? undefined : conventions.byId(ref.convention);
  const seen = await readCandidates(connection, ref.name, signal);
  const parent = queueOfContender(seen, forced);
  if (parent !== undefined) {
    const lock = await findLock(context, { ...ref, name: parent }, signal);
    return lock && { ...lock, notes: [...lock.notes, contenderNote(ref.name)] };
  }
  const { key, queue } = seen;
  const places: Places = {
    single: key && (await witnessed(context, toRecord(ref.name, [key]), signal)),
    queued: queue,
  };
  const chosen =
    forced === undefined ? choose(places, conventions) : force(ref.name, places, forced);
  const notes = [...bothNotes(places), ...hiddenNotes(seen.hidden)];
  return chosen && { ...seen.answer, ...chosen, notes };
}

export function witnessed(
  { connection, conventions }: EtcdContext,
  record: EtcdRecord,
  signal: AbortSignal,
): Promise<EtcdRecord> {
  return withWitness(record, conventions.all, async (name) => {
    const read = await orRefusal(readKey(connection, name, signal));
    return !(read instanceof FencepostError) && read.key === undefined;
  });
}

/** If the name is a contender's key, returns the name of its lock. */
function queueOfContender(
  { key, queue }: Seen,
  forced: EtcdConvention | undefined,
): Text | undefined {
  if (key === undefined || queue !== undefined || forced?.layout === 'key') return undefined;
  return isOnOwnLease(key) || forced !== undefined ? queueOf(key) : undefined;
}

interface Places {
  readonly single: EtcdRecord | undefined;
  readonly queued: EtcdRecord | undefined;
}

type Chosen = Pick<Found, 'record' | 'recognized'>;

interface Seen {
  readonly answer: ReplyHeader;
  readonly key: EtcdKey | undefined;
  readonly queue: EtcdRecord | undefined;
  /** The location that this account cannot read, if any. */
  readonly hidden: string | undefined;
}

/** Reads both possible locations of the lock at one revision. */
async function readCandidates(
  connection: EtcdConnection,
  name: Text,
  signal: AbortSignal,
): Promise<Seen> {
  const single = await orRefusal(readKey(connection, name, signal));
  const revision = single instanceof FencepostError ? undefined : single.revision;
  const queue = await orRefusal(readQueue(connection, name, revision, signal));
  const key = single instanceof FencepostError ? undefined : single.key;
  let hidden: string | undefined;
  if (queue instanceof FencepostError || single instanceof FencepostError) {
    const found = queue instanceof FencepostError ? key !== undefined : queue !== undefined;
    if (!found) {
      const refusal = queue instanceof FencepostError ? queue : single;
      throw await explainRefusal(
        connection,
        refusal,
        `${name} and the keys under ${name}/`,
        signal,
      );
    }
    hidden = queue instanceof FencepostError ? `the keys under ${name}/` : `the key ${name} itself`;
  }
  return {
    answer: single instanceof FencepostError ? await answerBesides(connection, signal) : single,
    key,
    queue: queue instanceof FencepostError ? undefined : queue,
    hidden,
  };
}

async function orRefusal<T>(work: Promise<T>): Promise<T | FencepostError> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof FencepostError && error.code === 'permission-denied') return error;
    throw error;
  }
}

async function answerBesides(
  connection: EtcdConnection,
  signal: AbortSignal,
): Promise<ReplyHeader> {
  return (await connection.read(statusCall, { signal })).answer;
}

/** Reads the keys of the queue `name`. Undefined if it has none. */
async function readQueue(
  connection: EtcdConnection,
  name: Text,
  revision: bigint | undefined,
  signal: AbortSignal,
): Promise<EtcdRecord | undefined> {
  const range = queueRange(name);
  const queue: EtcdKey[] = [];
  let otherKey: EtcdKey | undefined;
  const how = { signal, ...(revision === undefined ? {} : { revision }) };
  for await (const page of readRange(connection, range, how)) {
    for (const key of page.keys) {
      if (queueOf(key) === name) queue.push(key);
      else otherKey = olderKey(otherKey, key);
    }
  }
  return queue.length === 0 ? undefined : { ...toRecord(name, queue), otherKey };
}

function toRecord(name: Text, keys: readonly EtcdKey[]): EtcdRecord {
  return { system: 'etcd', name, keys };
}

/** Chooses the record with the higher confidence. The queue wins a tie. */
function choose({ single, queued }: Places, conventions: EtcdConventions): Chosen | undefined {
  const [first, second] = [queued, single].flatMap((record) =>
    record === undefined
      ? []
      : [{ record, recognized: recognize(record, conventions.isLockName, conventions) }],
  );
  if (first === undefined || second === undefined) return first;
  return rankOf(second.recognized) > rankOf(first.recognized) ? second : first;
}

function rankOf(recognized: Recognized | undefined): number {
  return recognized === undefined ? -1 : confidenceRank[recognized.confidence];
}

function force(
  name: Text,
  { single, queued }: Places,
  convention: EtcdConvention,
): Chosen | undefined {
  const record = convention.layout === 'key' ? single : queued;
  if (record === undefined) {
    if (single === undefined && queued === undefined) return undefined;
    throw wrongLayout(name, convention);
  }
  return { record, recognized: forcedMatch(convention, record) };
}

function bothNotes({ single, queued }: Places): LockNote[] {
  if (single === undefined || queued === undefined) return [];
  return [
    {
      code: 'two-layouts',
      severity: 'warn',
      text: `both the key ${single.name} and a queue under ${single.name}/ exist: these are separate locks that do not exclude each other`,
    },
  ];
}

function hiddenNotes(hidden: string | undefined): LockNote[] {
  if (hidden === undefined) return [];
  return [
    {
      code: 'part-unreadable',
      severity: 'info',
      text: `this account cannot read ${hidden}, so a lock there would not be shown`,
    },
  ];
}

function contenderNote(key: Text): LockNote {
  return {
    code: 'asked-for-contender',
    severity: 'info',
    text: `${key} is the key of one holder or waiter of this lock`,
  };
}

function wrongLayout(name: Text, convention: EtcdConvention): UsageError {
  const [single, queue] = ['a single key', `a queue of keys under ${name}/`];
  const [is, wants] = convention.layout === 'key' ? [queue, single] : [single, queue];
  return new UsageError(
    `"${name}" is ${is}, but the convention ${convention.id} expects ${wants}`,
    {
      code: 'wrong-type',
      hint: 'run the command without --convention to see what the record is',
    },
  );
}
