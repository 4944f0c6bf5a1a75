/** Saves the string, hash or field that a release removes, and puts it back. A fence counter stays raised. */
import { valueOf } from '../../../../base/domain/known.ts';
import type { ReleaseResult } from '../../../../locks/model/release.ts';
import { parseText, type Text } from '../../../../base/domain/text.ts';
import { neverAborted } from '../../../../base/domain/waiting.ts';
import { refusedRelease } from '../../../../locks/release-results.ts';
import {
  deniedUndo,
  leaseRanOut,
  parseUndo,
  restoredResult,
  takenSince,
  type Restoration,
  type UndoResult,
} from '../../../../locks/restoration.ts';
import { lazySchema } from '../../../../base/platform/lazy-schema.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { RedisConnection } from '../../client/connection.ts';
import { isCommandUnavailable } from '../../client/support.ts';
import type { Command, Sender } from '../../client/session.ts';
import { parseTime } from '../page.ts';
import { restoreScript } from '../scripts/restore.ts';
import { recordUndoAbility, type RecordRelease } from './preview.ts';
import { preflightRestore } from './preflight.ts';

const savedRecord = lazySchema((z) => {
  const text = z.string().transform(parseText);
  return z.object({
    database: z.number(),
    key: text,
    kind: z.enum(['string', 'hash', 'field']),
    content: z.tuple([text], text),
    /** By the server's clock. */
    expiresAtMs: z.int().optional(),
    index: z.object({ key: text, member: text, score: z.string() }).optional(),
    fence: z.object({ key: text, token: z.string() }).optional(),
  });
});

/** The entry that the release removes from the library's sorted set of locks. */
async function readIndexEntry(
  sender: Sender,
  { release }: RecordRelease,
  signal: AbortSignal,
): Promise<SavedRecord['index']> {
  const [entry] = release.tidy ?? [];
  if (entry === undefined) return undefined;
  const { key, argument: member } = entry;
  const [score] = await sender.sendAll([['ZSCORE', textToBuffer(key), textToBuffer(member)]], {
    signal,
  });
  return Buffer.isBuffer(score) ? { key, member, score: score.toString() } : undefined;
}

/** Adds the record that was saved before the release, and the counter that the release raised. */
export function withUndo(
  result: ReleaseResult,
  { release }: RecordRelease,
  saved: object | undefined,
): ReleaseResult {
  if (result.outcome !== 'released' || saved === undefined) return result;
  const token = result.fenceRaisedTo?.toString();
  return { ...result, undo: { ...saved, fence: token && { key: release.fenceKey, token } } };
}

/** @param plan of the record as it was read just before the release */
export async function saveRecord(
  sender: Sender,
  plan: RecordRelease,
  signal: AbortSignal,
): Promise<object | undefined> {
  if (!recordUndoAbility(plan).can) return undefined;
  const {
    database,
    record: { key, type, field, value, fields = [], ttlMs, serverTimeMs },
  } = plan.stored;
  return {
    database,
    key,
    kind: field === undefined ? type : 'field',
    content: value === undefined ? [...fields].flat() : [value],
    expiresAtMs:
      ttlMs === undefined ? undefined : Math.floor((valueOf(serverTimeMs) ?? Date.now()) + ttlMs),
    index: await readIndexEntry(sender, plan, signal),
  };
}

type SavedRecord = ReturnType<ReturnType<typeof savedRecord>['parse']>;

export async function recordRestoration(
  serverOf: (key: Text) => Promise<RedisConnection>,
  saved: unknown,
  signal: AbortSignal,
): Promise<Restoration> {
  const record = parseUndo(savedRecord(), saved);
  const connection = await serverOf(record.key);
  const { key, kind, expiresAtMs, fence, index } = record;
  const keys = {
    key,
    kind,
    expires: expiresAtMs !== undefined,
    fenceKey: fence?.key,
    indexKey: index?.key,
  };
  const lease = record.expiresAtMs === undefined ? 'no TTL' : 'the rest of its TTL';
  return {
    change: `put back ${record.key} with ${record.content.join(' ')} and ${lease}, if the lock is still free`,
    obstacle:
      (await obstacleTo(connection, record, signal)) ??
      deniedUndo(await preflightRestore(connection, keys, signal)),
    apply: () => restore(connection, record, signal),
  };
}

async function obstacleTo(
  connection: RedisConnection,
  { database, key, kind, content, fence, expiresAtMs }: SavedRecord,
  signal: AbortSignal,
): Promise<ReleaseResult | undefined> {
  if (database !== connection.database)
    return refusedRelease(
      `the lock was released in database ${database}`,
      'select that database in the URL',
    );
  const read = (name: string, ...args: Text[]): Promise<unknown> =>
    connection.send([name, ...args.map(textToBuffer)], { signal });
  if ((await (kind === 'field' ? read('HEXISTS', key, content[0]) : read('EXISTS', key))) === 1)
    return takenSince;
  if (fence !== undefined && String(await read('GET', fence.key)) !== fence.token)
    return takenSince;
  return expiresAtMs !== undefined && (valueOf(parseTime(await read('TIME'))) ?? 0) >= expiresAtMs
    ? leaseRanOut
    : undefined;
}

async function restore(
  connection: RedisConnection,
  record: SavedRecord,
  signal: AbortSignal,
): Promise<UndoResult> {
  const session = await connection.session(signal);
  const [reply] = await session.sendAll([restoreCommand(record)], {
    signal: neverAborted(),
    doing: 'write',
  });
  if (
    isCommandUnavailable(reply) &&
    record.kind === 'string' &&
    (record.fence ?? record.index) === undefined
  )
    return (await obstacleTo(connection, record, signal)) ?? restoreString(session, record);
  if (reply instanceof Error) throw reply;
  return resultOf[String(reply)] ?? takenSince;
}

function restoreCommand({
  key,
  kind,
  content,
  expiresAtMs,
  fence = { key, token: '' },
  index = { key, member: key, score: '' },
}: SavedRecord): Command {
  const keys = [key, fence.key, index.key].map(textToBuffer);
  return [
    'EVAL',
    restoreScript,
    3,
    ...keys,
    kind,
    fence.token,
    expiresAtMs ?? '',
    index.score,
    ...[index.member, ...content].map(textToBuffer),
  ];
}

const resultOf: Readonly<Record<string, UndoResult>> = {
  restored: restoredResult,
  expired: leaseRanOut,
};

/** A string needs no script. */
async function restoreString(
  session: Sender,
  { key, content, expiresAtMs }: SavedRecord,
): Promise<UndoResult> {
  const expiry = expiresAtMs === undefined ? [] : ['PXAT', expiresAtMs];
  const reply = await session.send(
    ['SET', textToBuffer(key), textToBuffer(content[0]), 'NX', ...expiry],
    { signal: neverAborted(), doing: 'write' },
  );
  return reply === null ? takenSince : restoredResult;
}
