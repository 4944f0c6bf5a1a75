/** `ls --diff`: compares a capture with a target or a later capture. */
import type { Backend, LockQuery } from '../../../locks/backend.ts';
import { openCapture, type Capture } from '../../captures/read-capture.ts';
import type { CaptureFacts } from '../../../locks/model/capture.ts';
import { isSameCluster } from '../../../locks/model/cluster-id.ts';
import { exitCodes, UsageError, type ExitCode } from '../../../base/domain/errors.ts';
import { valueOf, type Known } from '../../../base/domain/known.ts';
import { lockNameTest } from '../../../locks/conventions/lock-names.ts';
import { defaultLockPatterns } from '../../../base/domain/glob.ts';
import { unrecognized, type LockSnapshot } from '../../../locks/model/lock.ts';
import { parseText } from '../../../base/domain/text.ts';
import { schemaVersion, toJsonLine, toJsonText } from '../../../base/platform/terminal/json.ts';
import { captureOrigin, captureSentence } from '../../reports/capture.ts';
import type { Column } from '../../../base/platform/terminal/table.ts';
import { comparePolls, type LockChange } from '../../watch/changes.ts';
import { diffSentence, isReportedInDiff } from '../../watch/diff-words.ts';
import { nothingSeen, type Observation } from '../../watch/observation.ts';
import type { Io } from '../../../cli/io.ts';
import { lineWriter } from '../../../cli/output.ts';
import { openTargets } from '../../../cli/target-options.ts';
import { lockFilter, refuseLiveOptions } from './from.ts';
import type { ListOptions } from './options.ts';
import { parseTarget } from '../../../systems/registry.ts';
import { writeNotes } from '../common/fitted-output.ts';
import { foldedTable } from '../../reports/fitted-table.ts';

/** All locks of one target at one time. */
interface Side {
  readonly target: string;
  readonly atMs: number;
  readonly locks: LockSnapshot[];
  readonly clusterId: Known<string>;
  readonly holes: string[];
}

type Filter = (lock: LockSnapshot) => boolean;

/**
 * Prints one line per change since the capture `file`. An empty diff is not an error.
 * @throws {UsageError} conflicting options or an incomplete capture
 */
export async function diffLocks(
  file: string,
  pattern: string | undefined,
  options: ListOptions,
  io: Io,
): Promise<ExitCode> {
  refuseUnfit(options);
  const capture = await openCapture(file);
  const fits = lockFilter(pattern, options);
  const before = await capturedSides(capture, fits);
  writeNotes([`since the ${captureSentence(captureOrigin(capture.header, Date.now()))}`], io);
  const after =
    options.from === undefined
      ? await liveSides({ ...capture.header, before }, pattern, options, io)
      : await laterSides(options.from, fits, io);
  const pairs = pairUp(before, after, io);
  const changes = pairs.flatMap(([old, now]) => changesBetween(old, now));
  await print(changes, options, io);
  const compared = pairs.reduce((sum, [, { locks }]) => sum + locks.length, 0);
  for (const gap of pairs.flatMap((pair) => pair.flatMap(({ holes }) => holes))) {
    writeNotes([`incomplete: ${gap}`], io);
  }
  const locks = new Set(changes.map(({ target, lock }) => `${target}\t${lock}`)).size;
  io.err(`${locks} changed · ${compared} present\n`);
  return exitCodes.ok;
}

function refuseUnfit(options: ListOptions): void {
  if (options.from !== undefined) refuseLiveOptions(options);
  const unfit = ['save', 'stuck', 'state', 'owner', 'limit', 'pattern'] as const;
  const flag = unfit.find((name) => options[name] !== undefined);
  if (flag === undefined) return;
  throw new UsageError(`--${flag} cannot be used with --diff`, {
    code: 'unfit-for-diff',
    hint: 'remove one of the two options; to compare fewer locks, use a PATTERN argument or --convention',
  });
}

async function capturedSides(capture: Capture, fits: Filter): Promise<readonly Side[]> {
  const { targets, takenAt, query } = capture.header;
  const sides = targets.map(({ display, clusterId }): Side => {
    return { target: display, atMs: Date.parse(takenAt), locks: [], clusterId, holes: [] };
  });
  for await (const { target, lock } of capture.locks) {
    if (fits(lock)) sides[targets.indexOf(target)]?.locks.push(lock);
  }
  if (query.stuck === true || query.table !== undefined || capture.end()?.isSelection === true) {
    throw new UsageError('--diff cannot compare a capture that has only selected locks', {
      code: 'unfit-for-diff',
      hint: 'save a capture without --stuck, --table, --owner, --state, --limit or a word',
    });
  }
  for (const { target, holes } of capture.end()?.tallies ?? []) sides[target]?.holes.push(...holes);
  return sides;
}

async function laterSides(file: string, fits: Filter, io: Io): Promise<readonly Side[]> {
  const capture = await openCapture(file);
  writeNotes([`until the ${captureSentence(captureOrigin(capture.header, Date.now()))}`], io);
  return capturedSides(capture, fits);
}

/**
 * A record without a clear lock name can drop out of the listing while it still exists, because its
 * TTL or the recognition rules changed. Read it before reporting that it was freed.
 */
async function* unlistedButPresent(
  backend: Backend,
  before: readonly Side[],
  listed: readonly LockSnapshot[],
  signal: AbortSignal,
): AsyncIterable<LockSnapshot> {
  const names = new Set(listed.map(({ ref }) => ref.name));
  const isLockName = lockNameTest(defaultLockPatterns);
  const side =
    before.length === 1 ? before[0] : before.find(({ target }) => target === backend.display);
  for (const { ref, recognition } of side?.locks ?? []) {
    if (names.has(ref.name) || recognition.confidence === 'high' || isLockName(ref.name)) continue;
    const now = await backend.inspect({ name: ref.name }, signal);
    if (now === undefined) continue;
    const sameConvention = { name: ref.name, convention: recognition.convention };
    const isPlain =
      now.recognition.convention === unrecognized && recognition.convention === 'plain';
    yield (isPlain ? await backend.inspect(sameConvention, signal).catch(ifWrongType) : now) ?? now;
  }
}

function ifWrongType(error: unknown): undefined {
  if (error instanceof UsageError && error.code === 'wrong-type') return undefined;
  throw error;
}

/** Reuses the capture's query, so that the locks it excluded do not appear as new. */
async function liveSides(
  { query, before }: CaptureFacts & { readonly before: readonly Side[] },
  pattern: string | undefined,
  options: ListOptions,
  io: Io,
): Promise<readonly Side[]> {
  const backends = await openTargets(options, io);
  const requested: LockQuery = {
    pattern: pattern === undefined ? query.pattern : parseText(pattern),
    lockPatterns: query.lockPatterns,
    all: query.all,
    conventions: options.convention ?? query.conventions,
    ratePerSecond: options.rate,
  };
  const fits = lockFilter(undefined, options);
  const sides: Side[] = [];
  try {
    for (const backend of backends) {
      const { clusterId } = await backend.probe(io.signal);
      const listing = backend.list(requested, io.signal);
      const locks: LockSnapshot[] = [];
      for await (const lock of listing.locks) if (fits(lock)) locks.push(lock);
      for await (const lock of unlistedButPresent(backend, before, locks, io.signal))
        locks.push(lock);
      const holes = [...listing.tally.holes, ...(listing.tally.outOfReach ?? [])];
      sides.push({ target: backend.display, atMs: Date.now(), locks, clusterId, holes });
    }
  } finally {
    await Promise.allSettled(backends.map((backend) => backend.close()));
  }
  return sides;
}

/** Two single targets are compared regardless of name. Multiple targets are paired by name. */
function pairUp(
  before: readonly Side[],
  after: readonly Side[],
  io: Io,
): readonly (readonly [Side, Side])[] {
  const only = before.length === 1 && after.length === 1;
  const pairs = after.flatMap((now) => {
    const old = only ? before[0] : before.find(({ target }) => target === now.target);
    if (old === undefined) writeNotes([`not compared: ${now.target} is not in the capture`], io);
    return old === undefined ? [] : [[old, now] as const];
  });
  for (const { target } of before.filter((old) => !pairs.some(([one]) => one === old))) {
    writeNotes([`not compared: ${target} is only in the capture`], io);
  }
  for (const [old, now] of pairs) {
    requireSameKind(old, now);
    const [was, is] = [valueOf(old.clusterId), valueOf(now.clusterId)];
    if (was !== undefined && is !== undefined && !isSameCluster(was, is)) {
      writeNotes(
        [`the server at ${now.target} has been restarted or replaced since the capture`],
        io,
      );
    }
    if (now.atMs < old.atMs)
      writeNotes(
        [
          'the --diff capture is newer than the state it is compared with, so the changes are reversed',
        ],
        io,
      );
  }
  return pairs;
}

/** With different kinds of target, every lock would appear as freed or new. */
function requireSameKind(old: Side, now: Side): void {
  if (parseTarget(old.target).kind === parseTarget(now.target).kind) return;
  throw new UsageError(`${now.target} cannot be compared with a capture of ${old.target}`, {
    code: 'unfit-for-diff',
    hint: 'use the target that the capture was saved from, or another capture of that target',
  });
}

function changesBetween(old: Side, now: Side): readonly LockChange[] {
  const { memory } = comparePolls(nothingSeen, observationOf(old));
  const { changes } = comparePolls(memory, observationOf(now));
  return changes.flatMap((change) =>
    change.kind !== 'gap' && isReportedInDiff(change) ? [change] : [],
  );
}

function observationOf({ target, atMs, locks, holes }: Side): Observation {
  const at = new Date(atMs).toISOString();
  return { target, startedMs: atMs, endedMs: atMs, at, locks, complete: holes.length === 0 };
}

const columns: readonly Column<LockChange>[] = [
  { title: 'NAME', cell: ({ lock }) => lock, shrinkTo: 40, cut: 'middle' },
  { title: 'CHANGE', cell: ({ kind }) => kind },
  { title: 'FROM → TO', cell: diffSentence, dropRank: 1 },
];

async function print(
  changes: readonly LockChange[],
  { output, headers }: ListOptions,
  io: Io,
): Promise<void> {
  const writer = lineWriter(io);
  if (output === 'json') {
    await writer.line(toJsonText({ schemaVersion, changes: changes.map(changeJson) }));
  } else if (output === 'jsonl') {
    for (const one of changes) await writer.line(toJsonLine({ schemaVersion, ...changeJson(one) }));
  } else if (output === 'name') {
    for (const name of new Set(changes.map(({ lock }) => lock))) await writer.line(name);
  } else {
    const lines = foldedTable(columns, changes, output === 'wide' ? undefined : io.columns);
    for (const line of lines.slice(headers ? 0 : 1)) await writer.line(line);
  }
  await writer.end();
}

function changeJson(change: LockChange): object {
  const { kind, target, lock, ...rest } = change;
  const about = { target, name: lock, change: kind, sentence: diffSentence(change) };
  // Omit the observation time, because it is not the time of the change.
  return { ...about, ...rest, atMs: undefined, at: undefined, afterGap: undefined };
}
