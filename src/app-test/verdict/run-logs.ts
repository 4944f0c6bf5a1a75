/** An instance that was given an error, or found the lock busy, may log that and stop. No serial run has such an entry. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { RecordedWrite, RunResult, SerialOrder } from '../record/result.ts';
import { wholeRows } from '../record/rows.ts';
import type { RecordedRequest, TrialFacts } from '../record/trial.ts';
import { hasFailed } from './outcomes.ts';
import type { Reference } from './reference.ts';
import { idOf, type TableName } from './tables.ts';
import { sentBy } from './waits.ts';
import { writtenBy } from './writes.ts';

/** The tables that differ from the serial runs, and in which an instance logged why it stopped. */
export function runLogs(facts: TrialFacts, reference: Reference): readonly TableName[] {
  const { result, requests } = facts;
  if (result?.changes === undefined) return [];
  const entries = (['A', 'B'] as const).flatMap((name) => entriesOf(name, facts, reference));
  const guarded = new Set(requests.flatMap((one) => (one.guarded === true ? one.signature : [])));
  const work = Object.values(result.operations)
    .flatMap(({ writes }) => writes)
    .filter(({ signature }) => guarded.has(signature));
  const [hasEntry, hasWork] = [writtenBy(entries), writtenBy(work)];
  return result.changes.filter(
    (table) => hasEntry(table) && !hasWork(table) && isLog(table, result, reference),
  );
}

/** The writes of an instance after the request that stopped it. */
function entriesOf(
  name: InstanceName,
  facts: TrialFacts,
  reference: Reference,
): readonly RecordedWrite[] {
  const operation = facts.result?.operations[name];
  if (operation === undefined) return [];
  const sent = sentBy(name, facts);
  const stop =
    sent.find(({ reply }) => reply?.injected === true) ??
    lostReplyOf(name, facts) ??
    sent.find(({ busyLock }) => operation.refusedLock && busyLock !== undefined);
  // A program may stop quietly if it does not get its lock. After any other error, it must report a failure.
  if (stop === undefined || (stop.role !== 'lock' && !hasFailed(reference, name, operation)))
    return [];
  return operation.writes.filter(({ signature }) =>
    sent.some((one) => one.signature === signature && one.arrivedMs > stop.arrivedMs),
  );
}

/** The last request that an instance sent before a fault closed its connection. */
function lostReplyOf(name: InstanceName, facts: TrialFacts): RecordedRequest | undefined {
  const fault = facts.events.find(({ instance, kind }) => instance === name && kind === 'fault');
  const losesReply = facts.schedule.some(
    (action) =>
      action.instance === name &&
      (action.type === 'lose-reply' ||
        (action.type === 'start' && action.trap?.effect === 'lost-reply')),
  );
  if (fault === undefined || !losesReply) return undefined;
  return sentBy(name, facts).findLast(({ arrivedMs }) => arrivedMs <= fault.atMs);
}

/**
 * Whether a table is a log, which only grows. A log that equals a serial run has the entry of a success, and so
 * counts as work.
 */
function isLog(table: TableName, result: RunResult, reference: Reference): boolean {
  const isThisTable = (one: TableName): boolean => idOf(one) === idOf(table);
  const countOf = ({ changes = [] }: RunResult): number =>
    wholeRows(changes.find(isThisTable)?.added ?? [], (row) => row).length;
  const mostIn = (...orders: readonly SerialOrder[]): number =>
    Math.max(0, ...orders.flatMap((order) => reference.runsOf(order)).map(countOf));
  const onlyGrows = [result, ...reference.baseline.runs].every(
    ({ changes = [] }) => !changes.find(isThisTable)?.removed.length,
  );
  const [ofOne, ofBoth] = [mostIn('A', 'B'), mostIn('AB', 'BA')];
  return (
    onlyGrows &&
    (ofBoth === 0 || (ofOne < ofBoth && countOf(result) <= ofBoth)) &&
    !reference.hasData(result, ['AB', 'BA', 'A', 'B'], isThisTable)
  );
}
