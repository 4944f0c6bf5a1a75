/** `ls --from` lists a capture without contacting a server or loading a client library. */
import { openCapture } from '../../captures/read-capture.ts';
import { exitCodes, Interrupted, UsageError, type ExitCode } from '../../../base/domain/errors.ts';
import { globMatcher } from '../../../base/domain/glob.ts';
import { isOtherRecord, type LockSnapshot } from '../../../locks/model/lock.ts';
import { captureOrigin, captureSentence, captureSummaryLines } from '../../reports/capture.ts';
import { parseText } from '../../../base/domain/text.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import { fruitlessSearchLines } from '../../reports/list.ts';
import type { Io } from '../../../cli/io.ts';
import { lineWriter, progressOn } from '../../../cli/output.ts';
import { widerSearch, wordSearchFor } from './names.ts';
import { openListing, serverWarner, type ListingSink } from './output.ts';
import type { ListOptions } from './options.ts';
import { Totals } from './totals.ts';
import { diagnose } from '../../../locks/model/diagnosis.ts';
import { StuckListing } from './stuck.ts';
import { writeNotes } from '../common/fitted-output.ts';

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
  let totals = new Totals(options);
  const stuck =
    options.stuck &&
    new StuckListing(
      targets.map(({ display }) => ({ display })),
      options,
      io,
    );
  const output = { options, io, sink, totals, stuck, warn: serverWarner(io, progress) };
  try {
    const found = await printLocks(capture, lockFilter(pattern, inAnyState(options)), output);
    if (found === 0) await searchCapture(file, pattern, output);
    await stuck?.print({ sink, totals });
    if (stuck?.isFruitless(totals.summary()) === true) {
      writeNotes(fruitlessSearchLines(totals.summary()), io);
      totals = new Totals(options);
      const all = { ...output, totals, stuck: stuck.restarted() };
      await printLocks(await openCapture(file), lockFilter(undefined, inAnyState(options)), all);
      await all.stuck.print(all);
    }
    for (const tally of capture.end()?.tallies ?? []) totals.add(tally);
    await sink.end(totals.summary());
  } finally {
    await sink.flush();
    await writer.end();
  }
  writeNotes(captureSummaryLines(totals.summary(), query), io);
  return exitCodes.ok;
}

interface Output {
  readonly options: ListOptions;
  readonly io: Io;
  readonly sink: ListingSink;
  readonly totals: Totals;
  readonly stuck: StuckListing | undefined;
  readonly warn: (lock: LockSnapshot) => void;
}

/** @returns the number of locks found, in any state */
async function printLocks(
  { locks, header }: Awaited<ReturnType<typeof openCapture>>,
  isWanted: (lock: LockSnapshot) => boolean,
  { options, io, sink, totals, stuck, warn }: Output,
): Promise<number> {
  let found = 0;
  for await (const { target, lock: saved } of locks) {
    if (io.signal.aborted) throw new Interrupted();
    if (!isWanted(saved)) continue;
    found += 1;
    if (options.state?.includes(saved.state) === false) continue;
    if (totals.ownerSelection?.has(saved) === false) continue;
    const lock = diagnose(saved);
    warn(lock);
    if (stuck !== undefined) {
      stuck.add(lock, header.targets.indexOf(target), false);
      continue;
    }
    if (totals.full()) break;
    totals.count(lock);
    await sink.lock({ target: target.display, context: undefined, lock });
  }
  return found;
}

/** Searches for a name that matched nothing as a word, or else suggests a wider pattern. */
async function searchCapture(
  file: string,
  name: string | undefined,
  output: Output,
): Promise<void> {
  const { options, totals } = output;
  const search = wordSearchFor(name, options);
  if (search === undefined) {
    totals.suggest(
      widerSearch(name, options, search)?.concat('--from', shellQuote(file)).join(' '),
    );
    return;
  }
  const isListed = lockFilter(undefined, inAnyState(options));
  const hasWord = (lock: LockSnapshot): boolean => isListed(lock) && search.describes(lock);
  totals.searchWord(search.word, await printLocks(await openCapture(file), hasWord, output));
}

type LockFilters = Pick<ListOptions, 'all' | 'convention' | 'state'>;

function inAnyState({ all = false, convention }: LockFilters): LockFilters {
  return { all, ...(convention && { convention }) };
}

/** Applies the filters of a live listing to a capture. */
export function lockFilter(
  pattern: string | undefined,
  { all, convention, state }: LockFilters,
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
