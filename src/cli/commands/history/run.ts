/** Implements `history`: lists a lock's grants, oldest first, and reports their completeness. */
import type { Backend, LockHistory } from '../../../locks/backend.ts';
import { exitCodes, UsageError, type ExitCode } from '../../../domain/errors.ts';
import type { FenceRecord } from '../../../domain/lock/fence.ts';
import type { Known } from '../../../domain/known.ts';
import type { LockRef } from '../../../domain/lock/lock.ts';
import { parseText } from '../../../domain/text.ts';
import { withRecorded } from '../../../inspect/recordings/recorded-grants.ts';
import { flaggedColumns, historyColumns } from '../../../reports/locks/history.ts';
import { fenceRecordJson } from '../../../reports/locks/json.ts';
import { unknownSentence } from '../../../reports/locks/words.ts';
import type { Io } from '../../io.ts';
import { namedLock } from '../../lock-name.ts';
import { writeFoldedRows, writeNotes } from '../../fitted-output.ts';
import { progressOn, readWords, ticking } from '../../output.ts';
import { openTarget, type TargetOptions } from '../../target-options.ts';
import { recordedFrom, recordedJson, recordedSentences, type Recorded } from './recorded.ts';

export interface HistoryOptions extends TargetOptions {
  readonly convention?: string;
  readonly limit?: number;
  /** A file of history events to show instead of the server's grants. */
  readonly events?: string;
  /** The PostgreSQL URL of the protected resource, whose log is merged with the events. */
  readonly resource?: string;
  /** File of `watch --record`. */
  readonly recording?: string;
  readonly headers: boolean;
  readonly output: string;
}

/**
 * Lists past and current grants. An empty history is not an error. With a recording, the target is
 * optional.
 */
export async function showHistory(word: string, given: HistoryOptions, io: Io): Promise<ExitCode> {
  const { name, options } = await namedLock(word, given, io);
  const ref: LockRef = {
    name: parseText(name),
    ...(options.convention === undefined ? {} : { convention: options.convention }),
  };
  const backend = await openUnlessOffline(options, io);
  try {
    const shown = await gather(backend, ref, options, io);
    await write(shown, options, io);
    writeNotes(statements(shown), io);
    return exitCodes.ok;
  } finally {
    await backend?.close();
  }
}

async function openUnlessOffline(options: HistoryOptions, io: Io): Promise<Backend | undefined> {
  try {
    return await openTarget(options, io);
  } catch (error) {
    const needsNone = options.recording !== undefined;
    if (needsNone && error instanceof UsageError && error.code === 'no-target') return undefined;
    throw error;
  }
}

async function gather(
  backend: Backend | undefined,
  ref: LockRef,
  options: HistoryOptions,
  io: Io,
): Promise<ShownHistory> {
  const { recording, limit } = options;
  const [target, name] = [backend?.display, ref.name];
  // Merge the recording with the server's full history before applying the limit.
  const recorded = recording === undefined ? undefined : await recordedFrom(recording, ref, target);
  const history = backend?.history(ref, io.signal);
  const kept = recorded === undefined ? limit : undefined;
  const server = history === undefined ? nothing : await newest(history, kept, io);
  const complete = history?.completeness();
  if (recorded === undefined) return { target, name, complete, recorded, ...server };
  const joined = withRecorded(server.records, recorded.lock);
  const records = limit === undefined ? joined : joined.slice(-limit);
  const { waiting } = server;
  return { target, name, complete, recorded, total: joined.length, waiting, records };
}

const nothing = { records: [], total: 0, waiting: 0 };

interface ShownHistory {
  /** Undefined: only the recording was read. */
  readonly target: string | undefined;
  readonly name: string;
  /** The completeness of the server's history. */
  readonly complete: Known<string> | undefined;
  readonly recorded: Recorded | undefined;
  /** The number of records before the limit is applied. */
  readonly total: number;
  /** The number of records that are queued waiters instead of grants. */
  readonly waiting: number;
  readonly records: readonly FenceRecord[];
}

async function newest(
  history: LockHistory,
  limit = Infinity,
  io: Io,
): Promise<Pick<ShownHistory, 'records' | 'total' | 'waiting'>> {
  const records: FenceRecord[] = [];
  let [total, waiting] = [0, 0];
  await ticking(
    progressOn(io),
    () => readWords(total, 'grants'),
    async () => {
      for await (const record of history.records) {
        total += 1;
        if (record.ended.how === 'waiting') waiting += 1;
        records.push(record);
        if (records.length > limit) records.shift();
      }
    },
  );
  return { records, total, waiting };
}

function write(shown: ShownHistory, options: HistoryOptions, io: Io): Promise<void> {
  const { target, name, complete, total, records } = shown;
  const recording = shown.recorded && recordedJson(shown.recorded);
  const flagged = records.some(({ flags = [] }) => flags.length > 0);
  const listed = {
    rows: records,
    columns: flagged ? flaggedColumns : historyColumns,
    json: fenceRecordJson,
    key: 'records',
    document: { target, name, complete, recording, total },
    line: { target, name },
  };
  return writeFoldedRows(listed, options, io);
}

function statements(shown: ShownHistory): readonly string[] {
  const { complete, total, records, recorded } = shown;
  const amount =
    records.length < total
      ? `the newest ${records.length} of ${grantWords(shown)}`
      : grantWords(shown);
  const server = complete === undefined ? '' : ` · ${completeWords(complete)}`;
  return [amount + server, ...(recorded === undefined ? [] : recordedSentences(recorded))];
}

function grantWords({ name, total, waiting }: ShownHistory): string {
  if (total === 0) return `no grants found for "${name}"; check the name with \`fencepost ls\``;
  const grants = total - waiting;
  const queue = waiting === 0 ? '' : `, ${waiting} waiting`;
  return `${grants} grant${grants === 1 ? '' : 's'}${queue}`;
}

function completeWords(complete: Known<string>): string {
  if (complete.kind === 'unknown') return `completeness ${unknownSentence(complete)}`;
  const gap = complete.kind === 'partial' ? ` (${complete.reason})` : '';
  return `complete ${complete.value}${gap}`;
}
