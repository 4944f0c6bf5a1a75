/** Implements `history`: lists a lock's grants, oldest first, and reports their completeness. */
import type { Backend, LockHistory } from '../../../locks/backend.ts';
import { amount } from '../../../base/domain/amount.ts';
import { exitCodes, UsageError, type ExitCode } from '../../../base/domain/errors.ts';
import type { FenceRecord, FencingToken } from '../../../locks/model/fence.ts';
import { valueOf, type Known } from '../../../base/domain/known.ts';
import { maxDetailedWaiters } from '../../../locks/model/holder.ts';
import type { LockDetail, LockRef } from '../../../locks/model/lock.ts';
import type { LogCoverage } from '../../../locks/server-log/server-log.ts';
import { systemOf } from '../../../systems/registry.ts';
import { withRecorded } from '../../recordings/recorded-grants.ts';
import type { JoinedGrant } from '../../../locks/model/lock-history.ts';
import { isAbsent } from '../../release/presence.ts';
import { withReleases } from '../../release-log/forced-releases.ts';
import { counterSentence, joinedGrants, unexplained } from '../../lock-history/joined-grants.ts';
import { auditRecordJson } from '../../reports/release-log.ts';
import { joinedColumns, joinedGrantJson, releaseSentence } from '../../reports/history.ts';
import type { Io } from '../../../cli/io.ts';
import { namedLock } from '../common/lock-name.ts';
import { writeFoldedRows, writeNotes } from '../common/fitted-output.ts';
import { progressOn, readWords, ticking } from '../../../cli/output.ts';
import { openTarget, targetFlag, type OpenedTarget } from '../../../cli/target-options.ts';
import { aboutLock } from '../common/next-command.ts';
import { rowLimit, type HistoryOptions } from './options.ts';
import { loggedReleases, type LoggedReleases } from './releases.ts';
import {
  missedSentences,
  namedRecording,
  recordedJson,
  recordedSentences,
  type Recorded,
} from './recorded.ts';
import { printable, shellQuote } from '../../../base/platform/terminal/escape.ts';
import { lockRef } from '../common/lock-ref.ts';

/**
 * Lists past and current grants. An empty history is not an error. With a recording, the target is
 * optional. With a server log, it is not contacted.
 */
export async function showHistory(word: string, given: HistoryOptions, io: Io): Promise<ExitCode> {
  const { name, options } = await namedLock(word, given, io);
  const ref = lockRef(name, options);
  const opened = await openUnlessOffline(options, io);
  try {
    const shown = await gather(opened, ref, options, io);
    if (options.output === 'html') await writePage(shown, io);
    else await write(shown, options, io);
    writeNotes([...statements(shown), ...sourceAdvice(shown, opened, options)], io);
    return exitCodes.ok;
  } finally {
    await opened?.backend.close();
  }
}

async function openUnlessOffline(
  options: HistoryOptions,
  io: Io,
): Promise<OpenedTarget | undefined> {
  if (options.serverLog !== undefined) return undefined;
  try {
    return await openTarget(options, io);
  } catch (error) {
    if (!(error instanceof UsageError) || error.code !== 'no-target') throw error;
    if (options.recording !== undefined) return undefined;
    const hint = `${error.hint}; or read the log of Redis or ZooKeeper with --server-log PATH`;
    throw new UsageError(error.message, { code: error.code, hint });
  }
}

async function gather(
  opened: OpenedTarget | undefined,
  ref: LockRef,
  options: HistoryOptions,
  io: Io,
): Promise<ShownHistory> {
  const backend = opened?.backend;
  const limit = rowLimit(options);
  const [target, name] = [backend?.display, ref.name];
  const recorded = await readRecorded(opened, ref, options, io);
  const log = await loggedReleases(name, targetsOf(target, recorded), options.auditLog, io);
  const kept = {
    // Other sources are joined with the server's full history. A token is compared with the one before.
    rows: recorded === undefined && log.releases.length === 0 ? limit + 1 : Infinity,
    waiters: options.output.startsWith('json') ? Infinity : maxDetailedWaiters,
  };
  const server = await readServer(backend, ref, kept, options, io);
  const grants = join(server, recorded, log);
  const total = server.total + grants.length - server.records.length;
  return {
    ...server,
    ...log,
    isOwnerless: total === 0 && namesNoOwner(await backend?.inspect(ref, io.signal)),
    target,
    name,
    recorded: recorded && { ...recorded, missed: unexplained(recorded.missed, grants) },
    total,
    records: grants.slice(-limit),
  };
}

async function readServer(
  backend: Backend | undefined,
  ref: LockRef,
  kept: Kept,
  options: HistoryOptions,
  io: Io,
): Promise<ServerHistory> {
  if (backend !== undefined) return newest(backend.history(ref, io.signal), kept, io);
  if (options.serverLog === undefined) return nothing;
  const { openServerLog } = await import('./server-log.ts');
  const log = await openServerLog(options.serverLog, ref, options, io);
  return { ...(await newest(log, kept, io)), serverLog: log.coverage() };
}

function namesNoOwner(lock: LockDetail | undefined): boolean {
  if (lock === undefined || isAbsent(lock, undefined)) return false;
  return valueOf(lock.holders)?.[0] === undefined;
}

async function readRecorded(
  opened: OpenedTarget | undefined,
  ref: LockRef,
  options: HistoryOptions,
  io: Io,
): Promise<Recorded | undefined> {
  const recorded = await namedRecording(opened, ref, options, io.signal);
  if (!(recorded instanceof Error)) return recorded;
  io.err(`fencepost: warning: ${printable(recorded.message)}\n`);
  return undefined;
}

function targetsOf(target: string | undefined, recorded: Recorded | undefined): readonly string[] {
  return target === undefined ? (recorded?.targets ?? []) : [target];
}

function join(
  { records, counter, serverLog }: ServerHistory,
  recorded: Recorded | undefined,
  { releases }: LoggedReleases,
): readonly JoinedGrant[] {
  const lock = recorded?.lock ?? { holds: [], anomalies: [] };
  const hasSkipped = recorded?.missed.some(({ tokens }) => tokens !== undefined) === true;
  return joinedGrants(withReleases(withRecorded(records, lock), releases), {
    hasCounter: counter !== undefined || hasSkipped,
    isFromLog: serverLog !== undefined,
    anomalies: lock.anomalies,
    polled: recorded?.polled ?? [],
    nowMs: Date.now(),
  });
}

const nothing: ServerHistory = {
  records: [],
  total: 0,
  waiting: 0,
  rewrites: 0,
  complete: undefined,
  counter: undefined,
};

interface ShownHistory extends ServerHistory, LoggedReleases {
  /** Undefined: only a recording or a server log was read. */
  readonly target: string | undefined;
  readonly name: string;
  /** The record exists, but shows no grant. */
  readonly isOwnerless: boolean;
  readonly recorded: Recorded | undefined;
  readonly records: readonly JoinedGrant[];
}

interface ServerHistory {
  /** The completeness of the server's history. */
  readonly complete: Known<string> | undefined;
  readonly counter: FencingToken | undefined;
  /** The number of records before the limit is applied. */
  readonly total: number;
  /** The number of records that are queued waiters instead of grants. */
  readonly waiting: number;
  /** The number of records that continue the grant before them. */
  readonly rewrites: number;
  readonly records: readonly FenceRecord[];
  readonly serverLog?: LogCoverage;
}

type Kept = Record<'rows' | 'waiters', number>;

async function newest(history: LockHistory, kept: Kept, io: Io): Promise<ServerHistory> {
  const records: FenceRecord[] = [];
  let [total, waiting, rewrites] = [0, 0, 0];
  await ticking(
    progressOn(io),
    () => readWords(total, 'grants'),
    async () => {
      for await (const record of history.records) {
        total += 1;
        if (record.isRewrite) rewrites += 1;
        if (record.ended.how === 'waiting' && ++waiting > kept.waiters) continue;
        records.push(record);
        if (records.length > 2 * kept.rows) records.splice(0, kept.rows);
      }
    },
  );
  return {
    records,
    total,
    waiting,
    rewrites,
    complete: history.completeness(),
    counter: history.counter?.(),
  };
}

function write(shown: ShownHistory, options: HistoryOptions, io: Io): Promise<void> {
  const { target, name, complete, counter, total, records } = shown;
  const recording = shown.recorded && recordedJson(shown.recorded);
  const log = shown.serverLog;
  const serverLog = log && { files: log.files, from: log.from, to: log.to, notes: log.notes };
  const releases = shown.releases.map(auditRecordJson);
  const listed = {
    rows: records,
    columns: joinedColumns(records),
    json: joinedGrantJson,
    key: 'records',
    document: { target, name, complete, counter, recording, serverLog, releases, total },
    line: { target, name },
  };
  return writeFoldedRows(listed, options, io);
}

async function writePage(shown: ShownHistory, io: Io): Promise<void> {
  const { historyDocument } = await import('../../reports/history-page.ts');
  const { writeHtml } = await import('../../../base/reports/writers/html.ts');
  const { name, target, records: grants, recorded } = shown;
  const [gaps, missed] = [recorded?.coverage.gaps ?? [], recorded?.missed ?? []];
  await io.out(
    writeHtml(historyDocument({ name, target, grants, gaps, missed, notes: statements(shown) })),
  );
}

const ambiguousEnd =
  'lease-ended-or-deleted may be a normal release: the server leaves the same trace for an expiry';

/** `fencepost log` lists all of them. */
const maxReleaseNotes = 10;

function statements(shown: ShownHistory): readonly string[] {
  const { complete, counter, total, records, recorded, releases, warnings } = shown;
  const part =
    shown.waiting + shown.rewrites > 0
      ? amount(records.length, 'row')
      : `the newest ${records.length}`;
  const count = records.length < total ? `${part} of ${grantWords(shown)}` : grantWords(shown);
  const server = complete === undefined ? '' : ` · ${completeWords(complete, shown)}`;
  return [
    count + server,
    records.some(({ ended }) => ended.how === 'lease-ended-or-deleted') ? ambiguousEnd : undefined,
    ...(shown.serverLog?.notes.map(printable) ?? []),
    counter === undefined ? undefined : counterSentence(counter, records),
    ...(recorded === undefined
      ? []
      : [...recordedSentences(recorded), ...missedSentences(recorded)]),
    ...releases.slice(-maxReleaseNotes).map(releaseSentence),
    ...warnings,
  ].filter((line) => line !== undefined);
}

/** Where the server reports no past, its log may have it, and a recording has it the next time. */
function sourceAdvice(
  { name, complete, recorded }: ShownHistory,
  opened: OpenedTarget | undefined,
  options: HistoryOptions,
): readonly string[] {
  if (recorded !== undefined || complete?.kind !== 'unknown') return [];
  const file = opened?.context?.recording;
  const pattern = name.replace(/[*?[]/g, '[$&]');
  const record = ['--record', shellQuote(file ?? 'locks.jsonl')];
  const logPath = opened && systemOf(opened.backend.kind).serverLog?.usualPath;
  const fromLog = [
    "to list past holders from the server's own log, run this on its host:",
    `  ${aboutLock('history', name, ['--server-log', logPath ?? ''])}`,
  ];
  return [
    ...(logPath === undefined ? [] : fromLog),
    `to record the next holders${file === undefined ? ' for --recording locks.jsonl' : ''}, keep this running:`,
    `  ${aboutLock('watch', pattern, [...targetFlag(options), ...record])}`,
  ];
}

function grantWords({ name, total, waiting, rewrites, isOwnerless }: ShownHistory): string {
  if (isOwnerless)
    return `"${name}" exists, but names no owner; inspect it with \`fencepost show\``;
  if (total === 0) return `no grants found for "${name}"; check the name with \`fencepost ls\``;
  const queue = waiting === 0 ? '' : `, ${waiting} waiting`;
  const rewritten = rewrites === 0 ? '' : `, ${amount(rewrites, 'rewrite')}`;
  return `${amount(total - waiting - rewrites, 'grant')}${rewritten}${queue}`;
}

function completeWords(complete: Known<string>, { recorded, serverLog }: ShownHistory): string {
  if (serverLog !== undefined && complete.kind === 'partial')
    return printable(`incomplete ${complete.value}: ${complete.reason}`);
  const scope = recorded === undefined ? '' : 'outside the recording, ';
  if (complete.kind === 'unknown') return `${scope}completeness unknown: ${complete.reason}`;
  const gap = complete.kind === 'partial' ? ` (${complete.reason})` : '';
  return `complete ${complete.value}${gap}`;
}
