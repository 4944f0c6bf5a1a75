/** Recognizes a process that has kept state from an earlier run: it does not act as a new one does. */
import type { Instance } from '../instance/instance.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { shortRequest } from '../../chaos/model/short-request.ts';
import type { LockModel } from '../engine/lock-model.ts';
import type { TrialExecutor, UsualBehavior } from '../engine/trial-executor.ts';
import type { ObservedRun } from '../engine/serial-runs.ts';
import type { SerialRun } from '../record/result.ts';
import {
  isDataWrite,
  namesWrittenBy,
  anyPointOf,
  type Exchange,
  signaturesOf,
} from '../traffic/trace.ts';
import { workOf, effectOf } from '../traffic/transactions.ts';
import { codeText } from '../verdict/outcomes.ts';
import {
  afterName,
  idOf,
  isResponse,
  notIgnored,
  tablesOf,
  type Covers,
  type RunTables,
  type TableName,
} from '../verdict/tables.ts';

/** A run in which a new process of an instance began alone. */
export interface ColdRun {
  readonly exchanges: readonly Exchange[];
  readonly result: ObservedRun | undefined;
}

/** What a process that has run before is compared with. */
export interface ColdBehavior
  extends LockModel, Pick<UsualBehavior, 'background' | 'backgroundReads' | 'serialRuns'> {
  readonly coldRuns: Readonly<Record<InstanceName, readonly ColdRun[]>>;
  /** The runs in which a new process began when the other instance had done its work. */
  readonly coldSeconds: Readonly<Record<InstanceName, readonly ColdRun[]>>;
  /** What new processes sent for `after`. */
  readonly coldAfter: readonly Exchange[];
  /** The reads of changed data that an instance has skipped without effect, as `INSTANCE SIGNATURE`. */
  readonly cacheFills: Set<string>;
  /** The declarations that the process under a probe has skipped. `serial` leaves them out only if it passes. */
  readonly declared?: readonly string[];
}

/** Without the requests of timers. */
function stepsOf(
  exchanges: readonly Exchange[],
  { backgroundReads, background, profile }: ColdBehavior,
): readonly Exchange[] {
  return workOf(exchanges).filter(
    ({ signature, lockEffect }) =>
      lockEffect !== 'renew' &&
      !backgroundReads.has(signature) &&
      !background.has(signature) &&
      !profile.renewals.includes(signature),
  );
}

/** The distinct requests and replies of a run. Runs with the same path are taken to leave the same state. */
export function codePathOf(exchanges: readonly Exchange[], cold: ColdBehavior): string {
  const steps = stepsOf(exchanges, cold).map(
    ({ signature, reply }) => `${signature} ${reply?.text ?? ''}`,
  );
  return [...new Set(steps)].sort().join('\n');
}

/**
 * Compares the requests of a process that ran alone with those of a new one. A cache may save it reads.
 * @param isPrefix it was stopped at its last request
 * @returns what it did differently, completing "a process that had run before"
 */
export function requestDifference(
  name: InstanceName,
  exchanges: readonly Exchange[],
  cold: ColdBehavior,
  isPrefix = false,
): string | undefined {
  const stepOf = (one: Exchange): string =>
    `${anyPointOf(one).id} ${isPrefix ? '' : (one.reply?.text ?? '')}`;
  const isIgnored = ignoredWriteMatcher(cold);
  const isWrite = (one: Exchange): boolean =>
    one.request.effect === 'write' && one.request.sql?.control === undefined && !isIgnored(one);
  const readsWritten = changedDataMatcher(cold);
  const readsChanged = (one: Exchange): boolean =>
    readsWritten(one) && !cold.cacheFills.has(`${name} ${one.signature}`);
  const runs = cold.coldRuns[name].map((run) => stepsOf(run.exchanges, cold));
  const [first = []] = runs;
  const ids = runs.map((run) => new Set(run.map(stepOf)));
  const sent = stepsOf(exchanges, cold);
  const actual = new Set(sent.map(stepOf));
  const last = sent.at(-1);
  const end = isPrefix
    ? first.findIndex((one) => last && stepOf(one) === stepOf(last)) + 1
    : undefined;
  const missing = first
    .slice(0, end)
    .filter((one) => isWrite(one) || readsChanged(one))
    .find((one) => !actual.has(stepOf(one)) && ids.every((run) => run.has(stepOf(one))));
  const added = sent.find((one) => isWrite(one) && !ids.some((run) => run.has(stepOf(one))));
  if (added !== undefined && added.signature === missing?.signature)
    return `got another reply to ${textOf(added)}`;
  return missing ? `did not send ${textOf(missing)}` : added && `also sent ${textOf(added)}`;
}

/** The reads of changed data that a process has left out. After a restore, its cache outlasts that data. */
export function skippedReads(
  name: InstanceName,
  exchanges: readonly Exchange[],
  cold: ColdBehavior,
): readonly string[] {
  const sent = new Set(exchanges.map((one) => anyPointOf(one).id));
  return stepsOf(cold.coldRuns[name][0]?.exchanges ?? [], cold)
    .filter(changedDataMatcher(cold))
    .flatMap((one) => (sent.has(anyPointOf(one).id) ? [] : `${name} ${one.signature}`));
}

/**
 * A declaration, such as that of a queue, is a write that each process sends once. That of a second
 * process changed nothing, and no other request of the work names its table or key.
 * @returns the tables and keys of those that a process has left out, if it has sent all other writes
 */
export function skippedDeclarations(
  name: InstanceName,
  exchanges: readonly Exchange[],
  cold: ColdBehavior,
): readonly string[] {
  const writes = stepsOf(cold.coldRuns[name][0]?.exchanges ?? [], cold).filter(
    (one) => namesWrittenBy(one).length > 0,
  );
  const sent = new Set(exchanges.map(({ signature }) => signature));
  const skipped = writes.filter(({ signature }) => !sent.has(signature));
  const names = [...new Set(skipped.flatMap(namesWrittenBy))];
  const others = allWork(cold).filter(
    ({ signature }) => !skipped.some((one) => one.signature === signature),
  );
  const used = new Set([
    ...others.flatMap(namesWrittenBy),
    ...others.flatMap(({ request }) => request.access?.reads ?? []),
  ]);
  const repeats = cold.coldSeconds[name][0]?.exchanges ?? [];
  const isIdempotent = ({ signature }: Exchange): boolean =>
    repeats.some((one) => one.signature === signature && effectOf(one) === 'wrote-nothing');
  return skipped.length < writes.length &&
    skipped.every(isIdempotent) &&
    !names.some((one) => used.has(one))
    ? names
    : [];
}

type Compared = Pick<ColdBehavior, 'serialRuns' | 'declared'>;

function comparedMatcher({ serialRuns, declared = [] }: Compared): Covers {
  const rules = serialRuns.basis.reference.baseline.serial.map(({ ignore }) =>
    notIgnored([...ignore, ...declared]),
  );
  return (table, column) => rules.length === 0 || rules.some((covers) => covers(table, column));
}

/** Whether a request writes only what `serial` ignores. */
export function ignoredWriteMatcher(model: Compared): (exchange: Exchange) => boolean {
  const matters = comparedMatcher(model);
  return ({ channel, lockEffect, request: { access } }) =>
    lockEffect === undefined &&
    access?.opaque === false &&
    access.writes.length > 0 &&
    !access.writes.some(({ name }) => matters({ channel, name }));
}

export function afterExchanges({ afters }: Instance): readonly Exchange[] {
  return [...afters.values()].flat().flatMap(({ exchanges }) => exchanges);
}

/** A cache that only `after` reads could answer with the result of an earlier run. */
export function afterDifference(instance: Instance, cold: ColdBehavior): string | undefined {
  const sent = new Set(afterExchanges(instance).map(({ signature }) => signature));
  const missing = stepsOf(cold.coldAfter, cold)
    .filter(changedDataMatcher(cold))
    .find(({ signature }) => !sent.has(signature));
  return missing && `did not send ${textOf(missing)} for "after"`;
}

function allWork(cold: ColdBehavior): readonly Exchange[] {
  return [...cold.coldRuns.A, ...cold.coldRuns.B].flatMap(({ exchanges }) =>
    stepsOf(exchanges, cold),
  );
}

/** Whether a request reads a table or key that the work of either instance may write, and that is not ignored. */
function changedDataMatcher(cold: ColdBehavior): (exchange: Exchange) => boolean {
  const work = allWork(cold);
  const names = new Set(work.flatMap(namesWrittenBy));
  const isOpaque = work.some(({ request }) => request.access?.opaque);
  const matters = comparedMatcher(cold);
  return ({ request, channel }) =>
    request.access?.reads.some(
      (name) => (isOpaque || names.has(name)) && matters({ channel, name }),
    ) === true;
}

/** Whether only the start-up and the background traffic write a table, as they do a list of workers. */
function startupDataMatcher(cold: ColdBehavior): (table: TableName) => boolean {
  const ofWork = new Set(allWork(cold).flatMap(namesWrittenBy));
  const ofAll = new Set(
    cold.coldRuns.A.flatMap(({ exchanges }) => exchanges.flatMap(namesWrittenBy)),
  );
  return ({ name }) => ofAll.has(name) && !ofWork.has(name);
}

/**
 * A value in the memory of a process can change what it writes or answers, and not how.
 * @returns what differs from every run of a new process, completing "a process that had run before"
 */
export function resultDifference(
  coldRuns: readonly ColdRun[],
  run: ObservedRun,
  cold: ColdBehavior,
): string | undefined {
  const { serialRuns } = cold;
  const isOwn = startupDataMatcher(cold);
  const matters = comparedMatcher(cold);
  const { basis } = serialRuns;
  const { serial } = basis.reference.baseline;
  const encode = ({ state, ...rest }: ObservedRun): SerialRun => ({
    ...rest,
    changes: state && basis.changesOf(state, serialRuns.newEncoder()),
  });
  const isCompared: Covers = (table, column) =>
    !isOwn(table) &&
    !(isResponse(table) && (table.name === afterName || serial.length === 0)) &&
    matters(table, column);
  const tablesIn = (one: SerialRun): RunTables => tablesOf(one, Object.values(one.operations));
  const differing = (one: SerialRun, other: SerialRun): readonly TableName[] =>
    one.changes && other.changes
      ? basis.reference
          .compare(tablesIn(one), tablesIn(other), isCompared)
          .rows.map(({ table }) => table)
      : [];
  const actual = encode(run);
  const usual = coldRuns.flatMap(({ result }) => (result ? encode(result) : []));
  const [first, second] = usual;
  // A table that differs even between new processes shows nothing.
  const varying = first && second ? differing(first, second).map(idOf) : [];
  const differences = usual.map((one) => {
    if (answerOf(actual) !== answerOf(one)) return `answered with ${answerOf(actual)}`;
    const table = differing(one, actual).find((other) => !varying.includes(idOf(other)));
    return (
      table && (isResponse(table) ? 'gave another response' : `left other data in ${table.name}`)
    );
  });
  return differences.includes(undefined) ? undefined : differences[0];
}

function answerOf({ operations }: SerialRun): string {
  return Object.values(operations)
    .map(({ outcome }) => codeText(outcome))
    .join();
}

/** Whether A left the path of the baseline before its first hold or fault, or a process worked before its trigger. */
export function hasKeptState({ instances, events }: TrialExecutor, cold: ColdBehavior): boolean {
  const reused = instances.filter(({ isReused }) => isReused);
  if (reused.length === 0) return false;
  const work = cold.coldRuns.A.flatMap(({ exchanges }) => workOf(exchanges));
  const writes = new Set(signaturesOf(work, isDataWrite));
  const isLate = ({
    signature,
    ordinal,
    original,
    reply,
    occurrence,
    isBackground,
  }: Exchange): boolean =>
    ordinal === 0 &&
    isBackground !== true &&
    occurrence === 0 &&
    !original &&
    reply?.status === 'accepted' &&
    writes.has(signature) &&
    !cold.background.has(signature);
  if (reused.some(({ valve }) => valve.trace.exchanges.some(isLate))) return true;
  const [a] = instances;
  if (a?.isReused !== true) return false;
  const faultsMs = [a.valve.hold?.fromMs, a.valve.trap?.sprungMs, events[0]?.atMs];
  const untilMs = Math.min(...faultsMs.filter((atMs) => atMs !== undefined));
  const before = a.valve.trace.exchanges.filter(({ arrivedMs }) => arrivedMs <= untilMs);
  return requestDifference('A', before, cold, true) !== undefined;
}

function textOf({ channel, request }: Exchange): string {
  return `${channel} ${shortRequest(request.text)}`;
}
