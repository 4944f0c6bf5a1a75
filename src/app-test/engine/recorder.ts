/** Turns the exchanges and grants of a trial into plain data without values. */
import type { RowScope } from '../../chaos/proxy/facts.ts';
import { keyColumn } from '../record/rows.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import { isDataWrite, anyPointOf, pointOf, type Exchange } from '../traffic/trace.ts';
import {
  durableWrites,
  effectOf,
  emptyTransactions,
  isTransactionControl,
  transactionsOf,
} from '../traffic/transactions.ts';
import { isApparentLock, isApparentRelease } from '../traffic/apparent-locks.ts';
import { expires } from '../lock/grant.ts';
import type {
  RecordedGrant,
  RecordedRequest,
  RecordedViolation,
  RequestRole,
  TrialFacts,
} from '../record/trial.ts';
import { canSetHostName } from '../instance/host-name.ts';
import type { TrialExecutor } from './trial-executor.ts';
import { requestCounts } from './invariants.ts';
import { waitObservations } from './deadlock.ts';
import { secondTriggerReleases } from './same-process.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { sha256 } from '../../chaos/store/run-seal.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Instance } from '../instance/instance.ts';
import type { InstanceEnd } from '../record/observation.ts';
import { isData } from './lock-model.ts';

type Visibility = Pick<RecordedRequest, 'committedMs' | 'snapshotMs'>;

/** What the record of a request takes from the other requests. */
type Surroundings = Visibility & Readonly<Record<'isEmpty' | 'isRerun', boolean>>;

/** The first requests of a batch show what the others would. */
const maxScopedOccurrences = 50;

/** The requests are listed after every action, so one is described again only if it has changed. */
const described = new WeakMap<Exchange, { inputs: unknown[]; request: RecordedRequest }>();

/** What the verdict is based on. Times are from `performance.now()`. */
export function recordTrial(trial: TrialExecutor): Omit<TrialFacts, 'ending'> {
  const { isQueued, lockIsClaim } = trial.completion.traits;
  const sharesOwner = trial.baseline.profile.ownerIsHostName === true && !canSetHostName();
  return {
    ...(sharesOwner && { sharesOwner }),
    fault: trial.fault,
    oneProcess: trial.sharesProcess,
    ...(isQueued && { isQueued, lockIsClaim }),
    baseline: trial.basis.file,
    schedule: trial.schedule,
    requests: recordedRequests(trial),
    grants: recordedGrants(trial),
    events: trial.events,
    evidence: trial.evidence,
    disturbance: trial.disturbance,
    instances: trial.instanceEnds ?? instanceEnds(trial),
    lockObservations: [
      ...trial.tracker.observations,
      ...secondTriggerReleases(trial),
      ...waitObservations(trial),
    ],
    requestCounts: requestCounts(trial, trial.baseline),
    result: trial.result,
    reruns: trial.reruns,
    observed: failedChecks(trial),
    checked: [...trial.checked].filter((name) => !trial.unwritten.includes(name)),
  };
}

/** Call it before the instances are stopped. */
export function instanceEnds({ actors }: TrialExecutor): TrialFacts['instances'] {
  return Object.fromEntries([...actors].map(([name, one]) => [name, instanceEnd(one, name)]));
}

function instanceEnd(instance: Instance, name: InstanceName): InstanceEnd {
  const { triggers, program, valve } = instance;
  const failed = instance.hasFailed(name);
  return {
    failed,
    endedMs: triggers.get(name)?.atMs ?? program.endedMs,
    hasSubscribed: valve.controls.exchanges.some(({ request }) => request.opens === 'subscription'),
    unsubscribedMs: valve.subscriptions.endedMs,
    failure: failed ? instance.summary : undefined,
  };
}

function failedChecks(trial: TrialExecutor): readonly RecordedViolation[] {
  const { during, after, beforeResume } = trial.violations;
  const early = beforeResume.map(({ invariant }) => invariant);
  return [
    ...during,
    ...after.map((one) => ({ ...one, beforeResume: early.includes(one.invariant) })),
  ];
}

/** Times are from `performance.now()`. */
export function recordedRequests(trial: TrialExecutor): readonly RecordedRequest[] {
  const firstRuns = new Set(trial.actors.values());
  return trial.instances
    .flatMap((instance) => {
      const exchanges = instance.valve.trace.exchanges.filter(
        ({ original, reply }) => original === undefined && reply?.status !== 'resend',
      );
      const visibility = visibilityOf(exchanges);
      const empty = emptyTransactions(exchanges);
      const isRerun = !firstRuns.has(instance);
      return exchanges.map((exchange) => {
        const { snapshotMs, committedMs } = visibility.get(exchange) ?? {};
        const isEmpty = empty.has(exchange);
        return describe(trial, exchange, { snapshotMs, committedMs, isEmpty, isRerun });
      });
    })
    .sort((a, b) => a.atMs - b.atMs);
}

/** Adds the rows that some of its requests address. An explanation needs them. */
export function withRows(
  trial: TrialExecutor,
  requests: readonly RecordedRequest[],
): readonly RecordedRequest[] {
  const exchanges = new Map(trial.exchanges.map((one) => [described.get(one)?.request, one]));
  return requests.map((request) => {
    const exchange = exchanges.get(request);
    if (exchange === undefined || request.role !== 'data') return request;
    if ((request.anyPoint?.occurrence ?? 0) > maxScopedOccurrences) return request;
    const rows = scopesOf(exchange, request).map((scope) => {
      const equal = Object.entries(scope.equal).map(
        ([column, values]) => [column, values.map((one) => trial.encoder.digest(one))] as const,
      );
      return { ...scope, equal: Object.fromEntries(equal) };
    });
    return rows.length > 0 ? { ...request, rows } : request;
  });
}

function describe(
  trial: TrialExecutor,
  exchange: Exchange,
  surroundings: Surroundings,
): RecordedRequest {
  const { snapshotMs, committedMs, isEmpty, isRerun } = surroundings;
  const inputs = (Object.values(exchange) as unknown[]).concat(Object.values(surroundings), [
    trial.contested,
  ]);
  const last = described.get(exchange);
  if (last?.inputs.length === inputs.length && last.inputs.every((one, at) => one === inputs[at]))
    return last.request;
  const request: RecordedRequest = Object.assign(
    recorded(trial, exchange),
    { values: valuesOf(trial, exchange), snapshotMs, committedMs },
    isEmpty && ({ role: 'setup' } as const),
    isRerun && { rerun: true },
  );
  described.set(exchange, { inputs, request });
  return request;
}

function valuesOf(trial: TrialExecutor, { request }: Exchange): number | undefined {
  const { payloads, records } = request;
  if (!isApparentLock(request)) return undefined;
  const digest = sha256(
    Buffer.concat((payloads ?? records ?? []).map((part) => Buffer.from(part))),
  );
  return getOrInsert(trial.valueNumbers, digest, () => trial.valueNumbers.size);
}

function recordedGrants(trial: TrialExecutor): readonly RecordedGrant[] {
  const { store } = trial.testbed;
  return (['A', 'B'] as const).flatMap((instance) =>
    trial.tracker.grantsToActor(instance).map((grant) => {
      const { record, fromMs, toMs, releasedBy, taken } = grant;
      const leaseMs = grant.leaseMs && Math.max(grant.leaseMs, grant.renewedMs ?? 0);
      const ended = taken === true || releasedBy?.busyRecord === record ? 'taken' : 'expired';
      const end = releasedBy?.actor === instance ? 'released' : ended;
      const name = store.nameOf(record);
      const lease = { expires: expires(grant), leaseMs };
      return { instance, name, fromMs, toMs, ...lease, end: toMs === undefined ? undefined : end };
    }),
  );
}

function recorded(trial: TrialExecutor, exchange: Exchange): RecordedRequest {
  const { actor, channel, request, signature, reply, arrivedMs } = exchange;
  const { busyRecord, lockEffect, executed } = exchange;
  return {
    instance: actor,
    channel,
    text: request.text,
    signature,
    role: roleOf(trial, exchange),
    writes: isDataWrite(exchange),
    objects: objectsOf(trial, exchange),
    point: exchange.occurrence > 0 ? pointOf(exchange) : undefined,
    anyPoint: exchange.ordinal > 0 ? anyPointOf(exchange) : undefined,
    arrivedMs,
    sentMs: executed?.fromMs ?? exchange.sentMs,
    repliedMs: exchange.repliedMs,
    atMs: executed?.toMs ?? effectMs(exchange),
    ...(executed && { hadCommitHeld: true }),
    reply: reply && {
      text: reply.text,
      status: reply.status,
      injected: reply.injected === true,
      ...(reply.isError && { isError: true }),
    },
    ...factsOf(exchange),
    lockEffect,
    renewing: exchange.renewing,
    queued: exchange.queued,
    overtaken: exchange.overtaken,
    pipelined: exchange.pipelined,
    guarded: trial.guarded.has(signature),
    connection: request.backendId,
    readsLatest: request.readsLatest,
    inTransaction: reply?.uncommitted,
    busyLock: busyRecord && trial.testbed.store.nameOf(busyRecord),
    contests: trial.contests(exchange),
    idle: trial.baseline.background.has(signature),
    awaitsReplicas: request.awaitsReplicas,
    usesNoData: request.usesNoData,
  };
}

function factsOf(
  exchange: Exchange,
): Pick<RecordedRequest, 'effect' | 'sql' | 'sessionLock' | 'apparentLock'> {
  const { request } = exchange;
  const { sql } = request;
  return {
    effect: request.effect === 'write' ? effectOf(exchange) : undefined,
    sql: sql && {
      control: sql.control,
      commits: sql.commits,
      changesSchema: sql.changesSchema,
      verbs: sql.verbs,
      ...(sql.isPrivate === true && { isPrivate: true }),
    },
    sessionLock: sql?.sessionLock,
    apparentLock: isApparentRelease(request)
      ? 'release'
      : isApparentLock(request)
        ? 'use'
        : undefined,
  };
}

/** A request that unblocks the other instance may be answered after that instance is. */
function effectMs(exchange: Exchange): number {
  const { arrivedMs, sentMs = arrivedMs, repliedMs = sentMs, request } = exchange;
  const isCommit = isTransactionControl(exchange) || exchange.executed !== undefined;
  return isCommit || isApparentRelease(request) ? sentMs : repliedMs;
}

function roleOf(trial: TrialExecutor, exchange: Exchange): RequestRole {
  const { ordinal, signature } = exchange;
  if (ordinal === 0) return 'setup';
  if (trial.baseline.backgroundReads.has(signature)) return 'timer';
  if (isTransactionControl(exchange)) return 'transaction';
  return isData(exchange, trial.baseline) ? 'data' : 'lock';
}

function objectsOf({ baseline }: TrialExecutor, { request }: Exchange): readonly string[] {
  const { sql, access } = request;
  if (sql !== undefined)
    return [
      ...new Set([...(access?.writes ?? []).map(({ name }) => name), ...(access?.reads ?? [])]),
    ];
  const records = (request.records ?? []).filter((record) => !baseline.scope.includes(record));
  // A script that declares no keys has its arguments as records, and they may be values.
  return [...new Set(records.map((record) => maskName(record.replace(/^\d+:/, ''))))].filter(
    (name) => request.text.includes(name),
  );
}

function scopesOf(
  { request }: Exchange,
  { objects, writes }: RecordedRequest,
): readonly RowScope[] {
  if (request.rows === undefined) {
    return (request.records ?? [])
      .map((record) => record.replace(/^\d+:/, ''))
      .map((key): RowScope => ({
        object: maskName(key),
        use: writes ? 'update' : 'read',
        equal: { [keyColumn]: [key] },
      }))
      .filter(({ object }) => objects.includes(object));
  }
  try {
    return request.rows().filter(({ object }) => objects.includes(object));
  } catch (error) {
    // The parameters were cut off, or sent separately.
    if (error instanceof RangeError) return [];
    throw error;
  }
}

/** Follows the transactions of each connection. */
function visibilityOf(exchanges: readonly Exchange[]): ReadonlyMap<Exchange, Visibility> {
  const durable = durableWrites(exchanges);
  const result = new Map<Exchange, Visibility>();
  for (const statements of transactionsOf(exchanges.filter(({ sentMs }) => sentMs !== undefined))) {
    let snapshotMs: number | undefined;
    for (const exchange of statements) {
      if (!isTransactionControl(exchange))
        snapshotMs ??= exchange.executed?.fromMs ?? exchange.sentMs;
      const commit = durable.get(exchange)?.by;
      result.set(exchange, { snapshotMs, committedMs: commit && effectMs(commit) });
    }
  }
  return result;
}
