/** Finds an effect outside the database that was sent while its transaction was still open. */
import type { RecordedRequest } from '../record/trial.ts';
import { accessesIn, type Access } from './accesses.ts';
import type { TrialConflicts } from './cycles.ts';
import { anomalyOf, nameOf, type Diagnosis, unlocked } from './diagnosis.ts';

const maxEffects = 50;

export function diagnoseEarlyEffect(trial: TrialConflicts): Diagnosis | undefined {
  const requests = trial.record.requests.filter(
    ({ rerun, sentMs }) => rerun !== true && sentMs !== undefined,
  );
  const effects = requests.filter(
    ({ sql, role, committedMs, apparentLock }) =>
      sql === undefined &&
      role === 'data' &&
      committedMs !== undefined &&
      apparentLock === undefined,
  );
  for (const effect of effects.slice(0, maxEffects).flatMap(accessesIn)) {
    const transaction = transactionAround(effect.request, requests);
    const diagnosis =
      ifUndone(effect, transaction, trial) ?? ifOvertaken(effect, transaction, requests, trial);
    if (diagnosis !== undefined) return diagnosis;
  }
  return undefined;
}

/** The statements of the transaction that was open when the instance sent the effect. */
function transactionAround(
  effect: RecordedRequest,
  requests: readonly RecordedRequest[],
): readonly RecordedRequest[] {
  const own = requests.filter(
    ({ instance, sql }) => instance === effect.instance && sql !== undefined,
  );
  const latest = new Map(
    own.filter(({ atMs }) => atMs < effect.atMs).map((one) => [one.connection, one]),
  );
  const open = [...latest.values()].findLast(({ inTransaction }) => inTransaction === true);
  if (open === undefined) return [];
  const statements = own.filter(({ connection }) => connection === open.connection);
  const isEnd = ({ inTransaction }: RecordedRequest): boolean => inTransaction !== true;
  const from = statements.findLastIndex((one) => one.atMs < open.atMs && isEnd(one)) + 1;
  const to = statements.findIndex((one) => one.atMs > open.atMs && isEnd(one));
  return statements.slice(from, to === -1 ? undefined : to + 1);
}

function ifUndone(
  effect: Access,
  transaction: readonly RecordedRequest[],
  { focus }: TrialConflicts,
): Diagnosis | undefined {
  const writes = transaction.filter((one) => one.writes);
  const isUndone = writes.every(({ committedMs }) => committedMs === undefined);
  if (writes.length === 0 || !isUndone || !focus.has(effect)) return undefined;
  const later = transaction.filter(({ atMs }) => atMs > effect.request.atMs);
  const failure = later.find(({ reply, writes }) => writes && reply?.status === 'rejected');
  const text = `${effect.request.instance} sent ${whatOf(effect)} inside a transaction that was never committed. A rollback cannot take it back.`;
  return found(effect, text, [failure?.atMs, later.at(-1)?.atMs]);
}

/** A worker took the job, and read the data before it was visible. */
function ifOvertaken(
  effect: Access,
  transaction: readonly RecordedRequest[],
  requests: readonly RecordedRequest[],
  { graph }: TrialConflicts,
): Diagnosis | undefined {
  const writes = transaction
    .flatMap(accessesIn)
    .filter((one) => one.writes && one.request.committedMs !== undefined);
  const { instance, sentMs = 0, channel } = effect.request;
  const commitMs = writes[0]?.request.committedMs ?? 0;
  // An instance that sends the same request is another producer, and not a consumer.
  const between = requests.filter(
    (one) => one.signature !== effect.request.signature && one.atMs > sentMs && one.atMs < commitMs,
  );
  const isConsumer = (reader: RecordedRequest): boolean =>
    between.some(
      (one) =>
        one.instance === reader.instance &&
        one.channel === channel &&
        one.atMs < reader.atMs &&
        one.objects.includes(effect.object),
    );
  for (const read of between
    .filter((one) => !transaction.includes(one) && isConsumer(one))
    .flatMap(accessesIn)) {
    const write = writes.find((one) => graph.meet(one, read));
    if (write === undefined) continue;
    const text = `${instance} sent ${whatOf(effect)} before its COMMIT. Whoever received it read ${nameOf(write)} before the change was visible.`;
    return found(effect, text, [write.request.atMs, read.request.atMs, commitMs]);
  }
  return undefined;
}

function whatOf({ object, request }: Access): string {
  return object === '' ? request.text : `a write to ${object}`;
}

function found(effect: Access, text: string, stepsMs: Diagnosis['stepsMs']): Diagnosis {
  const anomaly = anomalyOf('effect-before-commit', [effect]);
  return unlocked(text, anomaly, effect.request.atMs, ...stepsMs);
}
