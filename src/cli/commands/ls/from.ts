/** `ls --from` lists a capture without contacting a server or loading a client library. */
import { openCapture } from '../../../inspect/captures/read-capture.ts';
import { exitCodes, Interrupted, UsageError, type ExitCode } from '../../../domain/errors.ts';
import { globMatcher, isWholeName } from '../../../domain/glob.ts';
import { isOtherRecord, type LockSnapshot } from '../../../domain/lock/lock.ts';
import {
  captureOrigin,
  captureSentence,
  captureSummaryLines,
} from '../../../reports/locks/capture.ts';
import { parseText } from '../../../domain/text.ts';
import { shellQuote } from '../../../platform/terminal/escape.ts';
import type { Io } from '../../io.ts';
import { lineWriter, progressOn } from '../../output.ts';
import { containing } from './names.ts';
import { openListing, serverWarner } from './output.ts';
import type { ListOptions } from './options.ts';
import { Totals } from './totals.ts';
import { diagnose } from '../../../domain/lock/diagnosis.ts';
import { StuckListing } from './stuck.ts';
import { writeNotes } from '../../fitted-output.ts';

/**
 * Lists the matching locks in the capture `file`.
 * @throws {UsageError} options that require a live target, or an incomplete capture
 * @throws {InputFileError} an invalid line
 */
export async function listCapture(
  file: string,
  pattern: string | undefined,
  options: ListOptions,
  io: Io,
): Promise<ExitCode> {
  refuseLiveOptions(options);
  const capture = await openCapture(file);
  const { query, targets } = capture.header;
  const origin = captureOrigin(capture.header, Date.now());
  writeNotes([captureSentence(origin)], io);
  const progress = progressOn(io);
  const writer = lineWriter(io);
  const withTarget = targets.length > 1 && ('target' as const);
  const place = { writer, progress, withTarget, capture: origin };
  const sink = await openListing(options, io, place);
  const totals = new Totals(options);
  const warn = serverWarner(io, progress);
  const fits = lockFilter(pattern, options);
  const stuck =
    options.stuck &&
    new StuckListing(
      targets.map(({ display }) => ({ display })),
      options,
      io,
    );
  const printLocks = async (): Promise<void> => {
    for await (const { target, lock: saved } of capture.locks) {
      if (io.signal.aborted) throw new Interrupted();
      if (!fits(saved)) continue;
      const lock = diagnose(saved);
      warn(lock);
      if (stuck !== undefined) {
        stuck.add(lock, targets.indexOf(target));
        continue;
      }
      if (totals.full()) break;
      totals.count(lock);
      await sink.lock({ target: target.display, context: undefined, lock });
    }
    await stuck?.print({ sink, totals });
  };
  try {
    await printLocks();
    for (const tally of capture.end()?.tallies ?? []) totals.add(tally);
    totals.suggest(widerSearch(file, pattern, options));
    await sink.end(totals.summary());
  } finally {
    await sink.flush();
    await writer.end();
  }
  writeNotes(captureSummaryLines(totals.summary(), query), io);
  return exitCodes.ok;
}

/**
 * Suggests a substring search, unless something other than an exact name can explain an empty
 * result.
 */
function widerSearch(
  file: string,
  pattern: string | undefined,
  { state }: ListOptions,
): string | undefined {
  if (pattern === undefined || !isWholeName(pattern) || state !== undefined) return undefined;
  return `${containing(pattern)} --from ${shellQuote(file)}`;
}

/** Applies the filters of a live listing to a capture. */
export function lockFilter(
  pattern: string | undefined,
  { all, convention, state }: ListOptions,
): (lock: LockSnapshot) => boolean {
  const named = pattern === undefined ? () => true : globMatcher([parseText(pattern)], 'exact');
  return (lock) =>
    named(lock.ref.name) &&
    (all === true || !isOtherRecord(lock)) &&
    convention?.includes(lock.recognition.convention) !== false &&
    state?.includes(lock.state) !== false;
}

const liveOnly = {
  target: '--target',
  context: '--context',
  passwordFile: '--password-file',
  askPassword: '--ask-password',
  pattern: '--pattern',
  rate: '--rate',
  observe: '--observe',
  save: '--save',
} as const;

/** @throws {UsageError} if an option requires a live target */
export function refuseLiveOptions(options: ListOptions): void {
  const given: ReadonlyMap<string, unknown> = new Map(Object.entries(options));
  for (const [name, flag] of Object.entries(liveOnly)) {
    if (given.get(name) === undefined) continue;
    throw new UsageError(
      `${flag} cannot be used with --from, which reads a file instead of a server`,
      {
        code: 'from-a-capture',
        hint: 'remove one of the two options',
      },
    );
  }
}
