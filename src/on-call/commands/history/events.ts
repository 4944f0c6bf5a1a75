/**
 * `history --events` builds one lock's timeline from application events, the protected resource's
 * log and a `watch --record` file.
 */
import { buildIndex } from '../../../locks/history/model/build-index.ts';
import type { TimedHistory } from '../../../locks/history/model/timed-events.ts';
import type { HistoryIndex, IndexedLock } from '../../../locks/history/model/history.ts';
import { amount, countWord } from '../../../base/domain/amount.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { exitCodes, UsageError, type ExitCode } from '../../../base/domain/errors.ts';
import { readHistory } from '../../../locks/history/format/read-history.ts';
import { recordedStory } from '../../recordings/recorded-story.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { schemaVersion, toJsonLine, toJsonText } from '../../../base/platform/terminal/json.ts';
import {
  maxOverlaps,
  tellLock,
  type LockTimeline,
  type LockTimelineEntry,
  type WorkOverlap,
} from '../../lock-history/lock-timeline.ts';
import { addResourceRows, wallClockOf } from '../../lock-history/wall-clock.ts';
import { resourceDatabase } from '../../../systems/registry.ts';
import type { Io } from '../../../cli/io.ts';
import { namedLock } from '../common/lock-name.ts';
import { lineWriter, paintFor } from '../../../cli/output.ts';
import { rowLimit, type HistoryOptions } from './options.ts';
import { missedSentences, recordedFrom, recordedSentences, type Recorded } from './recorded.ts';
import { writeNotes } from '../common/fitted-output.ts';
import { hang } from '../../../base/platform/terminal/width.ts';
import { lockRef } from '../common/lock-ref.ts';

/**
 * Prints the lock's timeline. Overlapping work is reported but does not fail; `check` does that.
 * @throws {UsageError} `no-such-lock` if no event names the lock, or `no-wall-clock` if the events
 * cannot be merged with a recording
 */
export async function tellHistory(
  word: string,
  file: string,
  given: HistoryOptions,
  io: Io,
): Promise<ExitCode> {
  const { name, options } = await namedLock(word, given, io);
  const history = await readHistory(file, file === '-' ? 'stdin' : file, io.signal);
  for (const note of history.inputNotes ?? []) io.err(`${printable(note)}\n`);
  // Events may use the lock's display name or its name on the server.
  const names = [options.readableName, name].filter((one) => one !== undefined);
  let index = buildIndex(history);
  const called = names.find((one) => index.locks.has(one)) ?? name;
  if (options.resource !== undefined) {
    index = buildIndex(
      await withAttempts(history, called, { ...options, resource: options.resource, names }, io),
    );
  }
  const lock = index.locks.get(called);
  if (lock === undefined) throw notNamed(called, [...index.locks.keys()]);
  const recorded = await recordingOf(name, options, io);
  const wallMs = wallClockOf(index);
  const timeline = tellLock(lock, index, seenBy(recorded, lock, wallMs));
  await write({ name: called, timeline, index, wallMs, recorded }, options, io);
  writeNotes(statements(lock, timeline, wallMs, rowLimit(options)), io);
  if (recorded) writeNotes([...recordedSentences(recorded), ...missedSentences(recorded)], io);
  return exitCodes.ok;
}

async function withAttempts(
  history: TimedHistory,
  lock: string,
  options: HistoryOptions & { readonly resource: string; readonly names: readonly string[] },
  io: Io,
): Promise<TimedHistory> {
  const { readAttemptLog } = await resourceDatabase.loadAttemptLog();
  const how = { connectTimeoutMs: options.connectTimeout, signal: io.signal };
  const attempts = await readAttemptLog(options.resource, options.names, how);
  const rows = attempts.map(({ action, operationId, code, ...attempt }) => ({
    ...attempt,
    business: action,
    effectId: operationId,
    cause: code,
  }));
  io.err(`read ${amount(rows.length, 'attempt')} from the resource's lock_attempts table\n`);
  return addResourceRows(history, lock, rows);
}

function recordingOf(name: string, options: HistoryOptions, io: Io): Promise<Recorded | undefined> {
  const { recording } = options;
  if (recording === undefined) return Promise.resolve(undefined);
  return recordedFrom(recording, lockRef(name, options), undefined, io.signal);
}

/** Converts a recording to entries on the events' timeline. */
function seenBy(
  recorded: Recorded | undefined,
  { grants }: IndexedLock,
  wallMs: number | undefined,
): readonly LockTimelineEntry[] {
  if (recorded === undefined) return [];
  if (wallMs === undefined) {
    throw new UsageError(
      'cannot merge the events with the recording: the events have no wall-clock time',
      {
        code: 'no-wall-clock',
        hint: 'add "startedAt" (the RFC 3339 time at atNs 0) to the header of the events file, or write atNs as Unix time',
      },
    );
  }
  const workers = new Map(grants.toReversed().map(({ owner, worker }) => [owner, worker]));
  const nameOf = (owner: string, fence: bigint | undefined): string =>
    `${workers.get(owner) ?? owner}${fence === undefined ? '' : ` (fence ${fence})`}`;
  return recordedStory(recorded.lock, recorded.coverage, nameOf).map(({ at, what, flag }) => ({
    atNs: (Date.parse(at) - wallMs) * 1e6,
    what,
    flag,
  }));
}

interface Reported {
  readonly name: string;
  readonly timeline: LockTimeline;
  readonly index: HistoryIndex;
  readonly wallMs: number | undefined;
  readonly recorded: Recorded | undefined;
}

async function write(reported: Reported, options: HistoryOptions, io: Io): Promise<void> {
  const { output } = options;
  const { name, timeline, index, wallMs } = reported;
  const { overlaps } = timeline;
  const entries = timeline.entries.slice(-rowLimit(options));
  const writer = lineWriter(io);
  if (output === 'table') {
    for (const line of await lines({ entries, overlaps }, io)) await writer.line(line);
  } else {
    const startedAt = wallMs === undefined ? undefined : new Date(wallMs).toISOString();
    const { clock } = index.header;
    const document = { schemaVersion, name, clock, startedAt, overlaps, entries };
    await writer.line(output === 'json' ? toJsonText(document) : toJsonLine(document));
  }
  await writer.end();
}

async function lines({ entries, overlaps }: LockTimeline, io: Io): Promise<readonly string[]> {
  const paint = await paintFor(io);
  return [
    ...entries.map(({ atNs, what, flag }) => {
      const time = atNs === undefined ? '?' : secondsOf(atNs);
      const line = printable(`${time.padStart(9)}  ${what}`);
      return flag ? paint.warn(line) : line;
    }),
    ...overlaps.map((one, at) => paint.bad(printable(`overlap ${at + 1}: ${overlapWords(one)}`))),
  ].flatMap((line) => hang(line, 11, io.columns));
}

function overlapWords({ first, second, fromNs, toNs, counted, refused }: WorkOverlap): string {
  const lastedMs = (toNs - fromNs) / 1e6;
  return `${secondsOf(fromNs)} to ${secondsOf(toNs)} s (${formatDuration(lastedMs)})  ${first} and ${second}; writes by the older holder: ${counted} accepted, ${refused} rejected`;
}

function secondsOf(ns: number): string {
  return (ns / 1e9).toFixed(3);
}

function statements(
  { grants }: IndexedLock,
  { entries, overlaps }: LockTimeline,
  wallMs: number | undefined,
  limit: number,
): readonly string[] {
  const count = overlaps.length;
  const at = `${count < maxOverlaps ? '' : 'at least '}${amount(count, 'interval')}`;
  const atOnce = count === 0 ? 'no overlapping work' : `${at} of overlapping work`;
  const timeless = entries.filter(({ atNs }) => atNs === undefined).length;
  return [
    `${amount(grants.length, 'grant')} · ${atOnce}`,
    ...(entries.length > limit
      ? [
          `the newest ${countWord(limit)} of ${countWord(entries.length)} entries; --limit N shows more`,
        ]
      : []),
    ...(wallMs === undefined ? [] : [`times are seconds since ${new Date(wallMs).toISOString()}`]),
    ...(timeless === 0
      ? []
      : [
          `entries with an unknown time (?): ${timeless}; add "startedAt" to the header of the events file`,
        ]),
  ];
}

function notNamed(name: string, known: readonly string[]): UsageError {
  const some = known.slice(0, 5).join(', ');
  return new UsageError(`the events file has no events for the lock "${printable(name)}"`, {
    code: 'no-such-lock',
    hint:
      known.length === 0
        ? 'the file contains no lock events; check the --events path'
        : `locks in the file include: ${printable(some)}`,
  });
}
