/** Implements `ls`: streams each target's listing in the requested format. */
import type { Backend, ListTally, LockQuery } from '../../../locks/backend.ts';
import { checkConventionNames } from '../../../cli/config/catalogue.ts';
import {
  exitCodes,
  UsageError,
  type ExitCode,
  FencepostError,
} from '../../../base/domain/errors.ts';
import { defaultLockPatterns } from '../../../base/domain/glob.ts';
import { parseText } from '../../../base/domain/text.ts';
import {
  fruitlessSearchLines,
  summaryLines,
  type ListSummary,
  type TargetWord,
} from '../../reports/list.ts';
import { reportMissing } from '../../../cli/exit.ts';
import type { Io } from '../../../cli/io.ts';
import {
  lineWriter,
  progressOn,
  readWords,
  ticking,
  type ProgressLine,
} from '../../../cli/output.ts';
import type { Context } from '../../../cli/config/contexts-schema.ts';
import type { FailedTarget } from '../../../cli/chosen-targets.ts';
import { openEach, targetFlag, type OpenedTarget } from '../../../cli/target-options.ts';
import { belowName, widerSearch, wordSearchFor } from './names.ts';
import { searchOtherRecords } from '../../triage/other-records.ts';
import type { WordSearch } from '../../triage/word-search.ts';
import { openListing, serverWarner, type ListingSink } from './output.ts';
import type { ListOptions } from './options.ts';
import type { SavedListing, SavedQuery } from './save.ts';
import { Totals } from './totals.ts';
import { diagnose } from '../../../locks/model/diagnosis.ts';
import { isOtherRecord } from '../../../locks/model/lock.ts';
import type { StuckListing } from './stuck.ts';
import { writeNotes } from '../common/fitted-output.ts';
import { Sightings } from '../../sightings/sightings.ts';

/**
 * Lists the locks of every target, or of a capture. A failed target is reported on stderr and does
 * not stop the others; the exit code is then 4.
 */
export async function listLocks(
  pattern: string | undefined,
  options: ListOptions,
  io: Io,
): Promise<ExitCode> {
  if (options.explain === true) {
    const { explainListing } = await import('./explain.ts');
    return explainListing(options, io);
  }
  if (options.convention !== undefined)
    await checkConventionNames(options.convention, options.conventions, io.env);
  if (options.force === true && options.save === undefined) {
    throw new UsageError('--force requires --save', {
      code: 'force-without-save',
      hint: 'add --save FILE, or remove --force',
    });
  }
  // An unset variable must not select every lock.
  if (options.owner?.trim() === '')
    throw new UsageError('--owner is empty', {
      code: 'empty-owner',
      hint: 'copy a word from the column OWNER',
    });
  requireStuck('observe', options.observe, options);
  requireStuck('max-hold', options.maxHold, options);
  if (options.diff !== undefined) {
    const { diffLocks } = await import('./diff.ts');
    return diffLocks(options.diff, pattern, options, io);
  }
  if (options.from === undefined) return listTargets(pattern, options, io);
  const { listCapture } = await import('./from.ts');
  return listCapture(options.from, pattern, options, io);
}

function requireStuck(flag: string, value: unknown, { stuck }: ListOptions): void {
  if (value === undefined || stuck === true) return;
  throw new UsageError(`--${flag} requires --stuck`, {
    code: 'observe-without-stuck',
    hint: `add --stuck, or remove --${flag}`,
  });
}

async function listTargets(
  pattern: string | undefined,
  options: ListOptions,
  io: Io,
): Promise<ExitCode> {
  const targets = await openEach(options, io);
  const backends = targets.flatMap((one) => ('failure' in one ? [] : [one.backend]));
  const sightings = new Sightings(io.env);
  const list = async (stuck?: StuckListing): Promise<ExitCode> => {
    const listing = { pattern, options, io, stuck, sightings };
    if (options.save === undefined) return listAll(targets, listing);
    const { saving } = await import('./save.ts');
    const query = savedQuery(pattern, targets, options);
    return saving(options.save, { options, query, backends, io }, (save) =>
      listAll(targets, { ...listing, save }),
    );
  };
  try {
    if (options.stuck !== true) return await list();
    const { listStuck } = await import('./sampled.ts');
    return await listStuck(targets, { pattern, options, io, sightings }, list);
  } finally {
    await Promise.allSettled([sightings.save(), ...backends.map((backend) => backend.close())]);
  }
}

type AnyTarget = OpenedTarget | FailedTarget;

/**
 * Returns the query that all targets of a capture share. A later comparison repeats it.
 * @throws {UsageError} `mixed-capture`, or the error of a context that failed to open
 */
function savedQuery(
  pattern: string | undefined,
  targets: readonly AnyTarget[],
  options: ListOptions,
): SavedQuery {
  const queries = targets.map((one) => {
    if ('failure' in one) throw one.failure;
    return queryOf(pattern, options, one.context);
  });
  const [first = queryOf(pattern, options, undefined), ...others] = queries;
  const words = first.lockPatterns.join(' ');
  if (others.every(({ lockPatterns }) => lockPatterns.join(' ') === words)) return first;
  throw new UsageError(
    'contexts with different lock name patterns cannot be saved in one capture',
    {
      code: 'mixed-capture',
      hint: 'save each context separately, or set the same patterns for all with --pattern',
    },
  );
}

interface Listing {
  readonly pattern: string | undefined;
  readonly options: ListOptions;
  readonly io: Io;
  readonly save?: SavedListing;
  readonly stuck: StuckListing | undefined;
  readonly sightings: Sightings;
}

async function listAll(targets: readonly AnyTarget[], listing: Listing): Promise<ExitCode> {
  const { pattern, options, io } = listing;
  const progress = progressOn(io);
  const writer = lineWriter(io);
  const place = { writer, progress, withTarget: targetWord(targets) };
  const sink = await openListing(options, io, place);
  const search = wordSearchFor(pattern, options);
  let around: ListContext = {
    ...listing,
    sink,
    totals: newTotals(targets, options),
    progress,
    search,
  };
  const failed: Failures = { names: new Map(), code: exitCodes.ok };
  const listEach = (list: ListTarget): Promise<number> =>
    listRemaining(targets, failed, around, list);
  try {
    let found = await listEach((target, index) => listNamed(target, index, around));
    if (found === 0 && search !== undefined && failed.names.size < targets.length) {
      found = await listEach((target, index) => listMatching(target, index, search, around));
      around.totals.searchWord(search.word, found);
    }
    if (found === 0) await searchWider(targets, around);
    await around.stuck?.print(around);
    if (
      around.stuck?.isFruitless(around.totals.summary()) === true &&
      failed.names.size < targets.length
    ) {
      around = startOver(around, newTotals(targets, options, failed.names.values()));
      await listEach((target, index) => listMatching(target, index, undefined, around));
      await around.stuck?.print(around);
    }
    listing.save?.end(around.totals.summary(), options);
    await sink.end(around.totals.summary());
  } finally {
    await sink.flush();
    progress.clear();
    await writer.end();
  }
  writeNotes(closingNotes(around.totals.summary(), around), io);
  return failed.code;
}

async function searchWider(targets: readonly AnyTarget[], around: ListContext): Promise<void> {
  const { pattern, options, search, totals, io } = around;
  const wider = widerSearch(pattern, options, search)?.concat(targetFlag(options)).join(' ');
  if (wider === undefined) return;
  const backends = targets.flatMap((one) => ('failure' in one ? [] : one.backend));
  totals.suggest(
    wider,
    search && (await searchOtherRecords(backends, search.word, options.rate, io.signal)),
  );
}

interface Failures {
  /** By the position of the target. */
  readonly names: Map<number, string>;
  code: ExitCode;
}

type ListTarget = (target: OpenedTarget, index: number) => Promise<number>;

/** Lists each target that has not failed yet. */
async function listRemaining(
  targets: readonly AnyTarget[],
  failed: Failures,
  { io, save, sink, totals, progress }: ListContext,
  list: ListTarget,
): Promise<number> {
  let found = 0;
  for (const [index, target] of targets.entries()) {
    if (failed.names.has(index)) continue;
    try {
      if ('failure' in target) throw target.failure;
      found += await list(target, index);
    } catch (error) {
      const fatal = targets.length === 1 && !isPartlyListed(error, totals);
      if (fatal || io.signal.aborted || save?.failed === true) throw error;
      progress.clear();
      const missing = reportMissing(error, io);
      if (failed.code !== exitCodes.target) failed.code = missing;
      failed.names.set(index, nameOf(target));
      totals.miss(nameOf(target));
      save?.miss(index);
    } finally {
      sink.endOfTarget();
    }
  }
  return found;
}

function newTotals(
  targets: readonly AnyTarget[],
  options: ListOptions,
  missed: Iterable<string> = [],
): Totals {
  const totals = new Totals(
    options,
    targets.length,
    targets.length === 1 ? targetFlag(options) : [],
  );
  for (const name of missed) totals.miss(name);
  return totals;
}

/** Reports a search by word that has no row, and returns the context for a listing of all locks. */
function startOver(searched: ListContext, totals: Totals): ListContext {
  searched.progress.clear();
  writeNotes(fruitlessSearchLines(searched.totals.summary()), searched.io);
  return { ...searched, totals, stuck: searched.stuck?.restarted() };
}

function closingNotes(summary: ListSummary, { stuck }: Listing): readonly string[] {
  return stuck?.notes(summary) ?? summaryLines(summary);
}

/** The ranges that the account may read were listed, so the output is completed. */
function isPartlyListed(error: unknown, totals: Totals): boolean {
  return (
    error instanceof FencepostError && error.code === 'range-refused' && totals.summary().read > 0
  );
}

/** Targets are either all URLs or all contexts. */
function targetWord(targets: readonly AnyTarget[]): TargetWord | false {
  if (targets.length < 2) return false;
  return targets[0]?.context === undefined ? 'target' : 'context';
}

function nameOf(target: AnyTarget): string {
  return target.context?.name ?? ('backend' in target ? target.backend.display : '');
}

function queryOf(
  pattern: string | undefined,
  options: ListOptions,
  context: Context | undefined,
): SavedQuery {
  return {
    pattern: pattern === undefined ? undefined : parseText(pattern),
    lockPatterns: options.pattern ?? context?.patterns ?? defaultLockPatterns,
    all: options.all ?? false,
    conventions: options.convention,
    ratePerSecond: options.rate,
    withoutLeases:
      options.output === 'name' && (options.save ?? options.stuck ?? options.owner) === undefined,
    withWaiterSessions: options.stuck === true,
    withShortQueues: true,
  };
}

/** `--rate` limits the load, so it leaves out the search for claims. */
function claimQuery(
  { hasTables, display }: Backend,
  { table, rate }: ListOptions,
): Pick<LockQuery, 'table' | 'withClaims'> {
  if (table === undefined) return { withClaims: rate === undefined };
  if (hasTables) return { table: parseText(table) };
  throw new UsageError(`--table requires a SQL database, but the target is ${display}`, {
    code: 'no-such-table',
    hint: 'remove --table, and select locks with a pattern',
  });
}

interface ListContext extends Listing {
  readonly sink: ListingSink;
  readonly totals: Totals;
  readonly progress: ProgressLine;
  /** Used if no lock has the name. */
  readonly search: WordSearch | undefined;
}

/** @returns the number of records found; `index` is the position in the list of targets */
async function listNamed(
  target: OpenedTarget,
  index: number,
  around: ListContext,
): Promise<number> {
  const { pattern, options, totals, search } = around;
  const found = await listMatching(target, index, pattern, around);
  const below = belowName(pattern);
  if (found > 0 || below === undefined) return found;
  // The search by word also finds the names below, which saves a scan. A path is read without a
  // scan, and a capture gets the narrower selection.
  const isExact = pattern?.startsWith('/') === true || options.save !== undefined;
  if (search !== undefined && !(isExact && /[/:]/.test(search.word))) return 0;
  const foundBelow = await listMatching(target, index, below, around);
  if (foundBelow > 0) totals.listBelow(below);
  return foundBelow;
}

/** @returns the number of locks found, in any state, and of the markers and claims that are reported */
async function listMatching(
  { backend, context }: OpenedTarget,
  index: number,
  wanted: string | WordSearch | undefined,
  { options, io, sink, totals, progress, save, stuck, sightings }: ListContext,
): Promise<number> {
  const [pattern, search] = typeof wanted === 'string' ? [wanted] : [undefined, wanted];
  let found = 0;
  const listing = backend.list(
    {
      ...queryOf(pattern, options, context),
      ...claimQuery(backend, options),
      withMarkers: stuck !== undefined && options.owner === undefined,
      withDeadHolders: stuck !== undefined,
      isSought: search?.isIn,
    },
    io.signal,
  );
  const { tally } = listing;
  const locks = search?.filter(listing, backend, sightings.passed, io.signal) ?? listing.locks;
  const warn = serverWarner(io, progress);
  const take = async (): Promise<void> => {
    for await (const listed of locks) {
      const lock = diagnose(listed);
      warn(lock);
      found += 1;
      if (totals.ownerSelection?.has(lock) === false) continue;
      if (!isOtherRecord(lock)) totals.owners.add(lock);
      if (stuck !== undefined) {
        stuck.add(lock, index, search !== undefined);
        continue;
      }
      const recalled = sightings.listed(lock);
      if (options.state?.includes(lock.state) === false) continue;
      if (totals.full()) break;
      totals.count(lock);
      if (save !== undefined) await save.lock(lock, index);
      await sink.lock({ target: backend.display, context: context?.name, lock: recalled });
    }
    if (tally.server !== undefined) warn({ server: tally.server });
  };
  try {
    await ticking(progress, () => readWords(tally.read), take);
  } finally {
    totals.add(tally);
    stuck?.addMarkers(tally, index);
    sightings.noteMarkers(tally.unrankedMarkers);
    save?.add(index, tally);
  }
  if (found === 0 && tally.hidden > 0) await backend.checkLogin?.(io.signal);
  return found + otherFinds(tally);
}

function otherFinds({ markers, expiringMarkers, claims }: ListTally): number {
  return (markers?.count ?? 0) + (expiringMarkers?.count ?? 0) + (claims?.possible.length ?? 0);
}
