/** Implements `check`: reads histories, checks them and prints the verdicts. */
import { invariantId } from '../../../chaos/model/scenario.ts';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { eventText } from '../../timeline/event-text.ts';
import type { TimedEvent } from '../../../locks/history/model/timed-events.ts';
import { defaultInvariants, expandInvariant } from '../../invariants/registry.ts';
import { findTimeUnitProblem, withTimeUnit } from '../../invariants/time-unit.ts';
import type { JudgedHistory } from '../../../chaos/model/check-report.ts';
import { exitCodes, UsageError, type ExitCode } from '../../../base/domain/errors.ts';
import { cutShortFault, type HistoryHeader } from '../../../locks/model/history-event.ts';
import type { InvariantSpec } from '../../../locks/model/invariant-spec.ts';
import { joinVerdicts, type CheckResult, type Verdict } from '../../../chaos/model/verdict.ts';
import { untilAborted } from '../../../base/domain/waiting.ts';
import { judgeTimed } from '../../invariants/judge.ts';
import { historyIn } from '../../../locks/history/format/history-files.ts';
import { readHistory } from '../../../locks/history/format/read-history.ts';
import { mergeHistories } from '../../../locks/history/format/merge-histories.ts';
import {
  groupByRun,
  type HistoryGroup,
  type NamedHistory,
} from '../../../locks/history/format/related-histories.ts';
import {
  checkJson,
  checkTestResults,
  isNotChecked,
  renderCheck,
} from '../../reports/check-results.ts';
import { writeJunit } from '../../../base/reports/writers/junit.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { toJsonText } from '../../../base/platform/terminal/json.ts';
import type { Io } from '../../../cli/io.ts';
import { lineWriter, paintFor } from '../../../cli/output.ts';
import { resolutionOf, withResolution } from './resolution.ts';

export interface CheckOptions {
  readonly invariant?: readonly string[];
  readonly lease?: number;
  readonly maxSkew?: number;
  /** Undefined: merge the files that belong to one run. */
  readonly merge?: boolean;
  readonly schema?: true;
  readonly output: string;
}

/**
 * Checks each run; `-` is stdin. Every file is read before anything is printed.
 * @throws {UsageError} no file, an unknown invariant or an unreadable file
 * @throws {InputFileError} a malformed history, with the error's position
 */
export async function checkHistories(
  files: readonly string[],
  options: CheckOptions,
  io: Io,
): Promise<ExitCode> {
  if (options.schema === true) {
    const { historyJsonSchema } = await import('../../../locks/history/format/history-schema.ts');
    await io.out(`${toJsonText(historyJsonSchema())}\n`);
    return exitCodes.ok;
  }
  if (files.length === 0) {
    throw new UsageError('no history given', {
      code: 'no-history',
      hint: 'fencepost check FILE…, or - for stdin; --schema prints the format',
    });
  }
  const invariants = options.invariant?.map((text) => ({
    requested: text,
    specs: expandInvariant(text),
  }));
  const judging = { invariants, leaseMs: options.lease, maxSkewMs: options.maxSkew };
  const judged: JudgedHistory[] = [];
  for await (const parts of readRuns(files.map(historyIn), options.merge, io.signal)) {
    judged.push(await judgeRun(parts, judging, io.signal));
  }
  await print(judged, options.output, io);
  return exitCode(judged.map(({ verdict }) => verdict));
}

/** A requested name and the invariant levels that it selects. */
interface RequestedInvariant {
  readonly requested: string;
  readonly specs: readonly InvariantSpec[];
}

interface Judging {
  readonly invariants: readonly RequestedInvariant[] | undefined;
  readonly leaseMs: number | undefined;
  readonly maxSkewMs: number | undefined;
}

async function* readRuns(
  files: readonly string[],
  merge: boolean | undefined,
  signal: AbortSignal,
): AsyncGenerator<HistoryGroup> {
  const histories: NamedHistory[] = [];
  for (const file of files) {
    const name = file === '-' ? 'stdin' : file;
    const earlierEvents = histories.reduce((sum, { events }) => sum + events.length, 0);
    const history = { ...(await readHistory(file, name, signal, earlierEvents)), name };
    if (merge === false) yield [history];
    else histories.push(history);
  }
  const [first, ...others] = histories;
  if (merge === true && first !== undefined) yield [first, ...others];
  else yield* groupByRun(histories);
}

async function judgeRun(
  parts: HistoryGroup,
  { invariants, leaseMs, maxSkewMs }: Judging,
  signal: AbortSignal,
): Promise<JudgedHistory> {
  const history = mergeHistories(parts);
  const { name, header, events, notes } = history;
  const requested = invariants ?? declaredInvariants(header);
  const timeUnit = findTimeUnitProblem(events);
  const resolution = resolutionOf(history, timeUnit, maxSkewMs);
  const maxSkewNs = (resolution.maxSkewMs * (timeUnit?.perSecond ?? 1e9)) / 1000;
  const judged = judgeTimed(
    history,
    requested?.flatMap(({ specs }) => specs) ?? defaultInvariants(),
    { maxSkewNs, ...(leaseMs === undefined ? {} : { leaseMs }) },
  );
  // Checking blocks the event loop. Handle a signal that arrived in the meantime.
  await untilAborted(nextTurn().then(nextTurn), signal);
  const [cutShort] = parts.flatMap((part) => whyCutShort(part.events) ?? []);
  const results = judged
    .map((result) => (requested === undefined ? skipWithoutEvidence(result) : result))
    .map((result) => withTimeUnit(result, timeUnit))
    .map((result) => withResolution(result, resolution))
    .map((result) => (cutShort === undefined ? result : soFar(result, cutShort)));
  const describe = describer(events);
  return {
    file: name,
    files: parts.map((part) => part.name),
    events: events.length,
    locks: new Set(results.flatMap(({ lock }) => lock ?? [])).size,
    maxSkewMs: resolution.maxSkewMs,
    resolutionMs: resolution.resolutionMs,
    notes: [...notes, ...resolution.notes, ...(timeUnit === undefined ? [] : [timeUnit.warning])],
    results: results.map((result) => ({
      ...result,
      witnessLines: result.witness.map(describe),
      named: requested !== undefined,
    })),
    verdict: verdictOf(results, requested),
  };
}

/** A client-only history does not fail for lack of evidence that a client cannot record. */
function skipWithoutEvidence(result: CheckResult): CheckResult {
  if (result.needsServerEvidence !== true) return result;
  const note = 'requires observations of the lock server or the resource; the history has none';
  return { ...result, verdict: 'not-exercised', exercised: 0, note };
}

/** Returns the invariants declared in the history's header, if any. */
function declaredInvariants(header: HistoryHeader): readonly RequestedInvariant[] | undefined {
  return header.invariants?.map((spec) => {
    const requested = invariantId(spec);
    return {
      requested,
      specs: expandInvariant(requested).map(({ level }) => ({
        ...spec,
        ...(level === undefined ? {} : { level }),
      })),
    };
  });
}

/** An interrupted run records the reason in its last event. */
function whyCutShort(events: readonly TimedEvent[]): string | undefined {
  const last = events.at(-1);
  if (last?.kind !== 'fault' || last.fault !== cutShortFault) return undefined;
  return last.evidence[0]?.fact ?? 'interrupted';
}

/** In an interrupted run, `held` becomes inconclusive. Violations remain. */
function soFar(result: CheckResult, why: string): CheckResult {
  if (result.verdict !== 'held') return result;
  const note = `the run was interrupted (${why}); before that: ${result.note}`;
  return { ...result, verdict: 'inconclusive', note };
}

/** Formats witness events: sequence number, time since the first event, and description. */
function describer(events: readonly TimedEvent[]): (seq: number) => string {
  let known: ReturnType<typeof readOnce> | undefined;
  return (seq) => {
    const event = events[seq];
    if (event === undefined) return `event ${seq}`;
    // Computed lazily, because most histories have no witness.
    known ??= readOnce(events);
    const { originNs, operations } = known;
    const atMs = Number(event.atNs - originNs) / 1e6;
    return `event ${seq}: ${eventText(event, atMs, (op) => operations.get(op) ?? op)}`;
  };
}

/** Returns the earliest timestamp and the label of each operation. */
function readOnce(events: readonly TimedEvent[]): {
  readonly originNs: bigint;
  readonly operations: ReadonlyMap<string, string>;
} {
  let originNs: bigint | undefined;
  const operations = new Map<string, string>();
  for (const event of events) {
    const { atNs } = event;
    if (originNs === undefined || atNs < originNs) originNs = atNs;
    if (event.kind !== 'invoke') continue;
    const words = [event.business ?? event.action, event.subject ?? event.effectId];
    operations.set(event.op, words.filter((word) => word !== undefined).join(' '));
  }
  return { originNs: originNs ?? 0n, operations };
}

/**
 * An invariant need not be exercised on every lock. A history does not pass if a requested
 * invariant is never exercised, or if no invariant is.
 */
function verdictOf(
  results: readonly CheckResult[],
  requested: readonly RequestedInvariant[] | undefined,
): Verdict {
  const [assumptions, ...judged] = results;
  const named = requested !== undefined;
  const wordFor = new Map(
    requested?.flatMap((one) => one.specs.map((spec) => [invariantId(spec), one.requested])),
  );
  const byInvariant = new Map<string, Verdict[]>();
  for (const { invariant, verdict } of judged) {
    const word = wordFor.get(invariant) ?? invariant;
    const verdicts = byInvariant.get(word) ?? [];
    byInvariant.set(word, verdicts);
    if (verdict !== 'not-exercised') verdicts.push(verdict);
  }
  const joined = [...byInvariant.values()].map(joinVerdicts);
  const counted = named ? joined : joined.filter((verdict) => verdict !== 'not-exercised');
  return joinVerdicts([
    joinVerdicts(counted),
    ...(assumptions?.verdict === 'inconclusive' ? (['inconclusive'] as const) : []),
  ]);
}

async function print(judged: readonly JudgedHistory[], output: string, io: Io): Promise<void> {
  const writer = lineWriter(io);
  if (output === 'json') await writer.line(checkJson(judged));
  else if (output === 'junit') await writer.text(writeJunit(checkTestResults(judged)));
  else {
    const paint = await paintFor(io);
    for (const line of renderCheck(judged, paint, io.columns)) await writer.line(line);
  }
  await writer.end();
  for (const { file, notes } of judged) {
    for (const note of notes) io.err(`${printable(`${file}: ${note}`)}\n`);
  }
  io.err(`${summary(judged)}\n`);
}

function summary(judged: readonly JudgedHistory[]): string {
  const results = judged.flatMap((history) => history.results);
  const count = (wanted: Verdict): number =>
    results.filter(({ verdict }) => verdict === wanted).length;
  const notChecked = results.filter(isNotChecked).length;
  const events = judged.reduce((sum, history) => sum + history.events, 0);
  return [
    `${events} events`,
    `${count('held')} held`,
    `${count('violated')} violated`,
    `${count('inconclusive')} inconclusive`,
    `${count('not-exercised') - notChecked} not exercised`,
    ...(notChecked === 0 ? [] : [`${notChecked} not checked`]),
  ].join(' · ');
}

function exitCode(verdicts: readonly Verdict[]): ExitCode {
  const verdict = joinVerdicts(verdicts);
  if (verdict === 'violated') return exitCodes.violated;
  return verdict === 'held' ? exitCodes.ok : exitCodes.inconclusive;
}
