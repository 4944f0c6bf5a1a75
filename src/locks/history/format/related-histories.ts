/** Decides which history files are parts of one run. Checked separately, the parts would hide conflicts. */
import { coveredNs } from '../model/timed-events.ts';
import type { ParsedHistory } from './parse-history.ts';
import { hasUnixTimes } from './unix-times.ts';
import { UsageError } from '../../../base/domain/errors.ts';

export interface NamedHistory extends ParsedHistory {
  readonly name: string;
}

export type HistoryGroup = readonly [NamedHistory, ...NamedHistory[]];

interface Candidate {
  readonly history: NamedHistory;
  readonly locks: ReadonlySet<string>;
  readonly processes: ReadonlySet<string>;
  readonly isUnixTime: boolean;
  /** NaN if the header has no `startedAt`. */
  readonly startMs: number;
  readonly endMs: number;
}

/** Processes of one run that write their own headers start at slightly different times. */
const startSkewMs = 5000;

/**
 * Groups the files by run, in the order of each run's first file.
 * @throws {UsageError} `ambiguous-histories` if two files may or may not belong to one run
 */
export function groupByRun(histories: readonly NamedHistory[]): readonly HistoryGroup[] {
  if (histories.length === 1) return histories.map((history) => [history]);
  const candidates = histories.map(candidateOf);
  const remaining = new Set(candidates);
  const groups: HistoryGroup[] = [];
  for (const first of remaining) {
    remaining.delete(first);
    const group = takeRun(first, remaining);
    const notes = [...first.history.notes, ...separationNotes(group, candidates)];
    groups.push([{ ...first.history, notes }, ...group.slice(1).map(({ history }) => history)]);
  }
  return groups;
}

/** Removes from `remaining` the files that belong with `first`, directly or through another file. */
function takeRun(first: Candidate, remaining: Set<Candidate>): readonly Candidate[] {
  const group = [first];
  for (const member of group) {
    for (const other of remaining) {
      if (!isSameRun(member, other)) continue;
      const twin = group.find((one) => one !== member && repeatsOperations(one, other));
      if (twin !== undefined) throw ambiguous(twin, other);
      remaining.delete(other);
      group.push(other);
    }
  }
  return group;
}

function isSameRun(a: Candidate, b: Candidate): boolean {
  if (!haveMatchingHeaders(a, b)) return false;
  const { runId, scenario } = a.history.header;
  // A file with only faults or completions names no lock.
  if (a.startMs === b.startMs && Math.min(a.locks.size, b.locks.size) === 0) return true;
  if (!intersects(a.locks, b.locks)) return false;
  if (a.startMs === b.startMs) return !repeatsOperations(a, b);
  if (sharesProcess(a, b)) return false;
  if (runId !== undefined) return scenario === undefined;
  if (Math.max(a.startMs, b.startMs) > Math.min(a.endMs, b.endMs) + startSkewMs) return false;
  throw ambiguous(a, b);
}

/** Unix times are comparable whatever their clocks are called. */
function haveMatchingHeaders(a: Candidate, b: Candidate): boolean {
  const [left, right] = [a.history.header, b.history.header];
  if (left.clock !== right.clock && !(a.isUnixTime && b.isUnixTime)) return false;
  return (['runId', 'scenario', 'seed'] as const).every((field) => left[field] === right[field]);
}

/** Processes on different hosts may have the same name. */
function sharesProcess(a: Candidate, b: Candidate): boolean {
  return a.history.header.clock === b.history.header.clock && intersects(a.processes, b.processes);
}

/** The same worker cannot use an operation id twice in one run. */
function repeatsOperations(a: Candidate, b: Candidate): boolean {
  if (!sharesProcess(a, b)) return false;
  return intersects(invocations(a.history), new Set(invocations(b.history)));
}

function* invocations({ events }: ParsedHistory): Generator<string> {
  for (const event of events)
    if (event.kind === 'invoke') yield JSON.stringify([event.process, event.worker, event.op]);
}

function separationNotes(
  group: readonly Candidate[],
  all: readonly Candidate[],
): readonly string[] {
  const other = all.find(
    (one) =>
      one.history.header.runId === undefined &&
      !group.includes(one) &&
      group.some(({ locks }) => intersects(locks, one.locks)),
  );
  if (other === undefined) return [];
  return [
    `warning: ${other.history.name} uses the same lock but was checked as a separate run. If both files belong to one run, use --merge.`,
  ];
}

function candidateOf(history: NamedHistory): Candidate {
  const { header, events } = history;
  const startMs = Date.parse(header.startedAt ?? '');
  return {
    history,
    locks: new Set(events.flatMap((event) => ('lock' in event ? event.lock : []))),
    processes: new Set(events.map(({ process }) => process)),
    isUnixTime: hasUnixTimes(events),
    startMs,
    endMs: startMs + coveredNs(events) / 1e6,
  };
}

function intersects(values: Iterable<string>, set: ReadonlySet<string>): boolean {
  for (const value of values) if (set.has(value)) return true;
  return false;
}

function ambiguous(a: Candidate, b: Candidate): UsageError {
  return new UsageError(
    `cannot determine whether "${a.history.name}" and "${b.history.name}" belong to one run`,
    {
      code: 'ambiguous-histories',
      hint: 'Use --merge to check the files as one history, or --no-merge if they are separate runs.',
    },
  );
}
