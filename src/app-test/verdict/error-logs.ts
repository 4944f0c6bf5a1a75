/** An instance that fencepost gave an error may log it, and stop. No serial run has such an entry. */
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { RecordedWrite, RunResult } from '../record/result.ts';
import type { RecordedRequest, TrialFacts } from '../record/trial.ts';
import { hasFailed } from './outcomes.ts';
import type { Reference } from './reference.ts';
import { idOf, type TableName } from './tables.ts';
import { sentBy } from './waits.ts';
import { writtenBy } from './writes.ts';

/** The tables that differ from the serial runs, and in which an instance logged its error. */
export function errorLogs(facts: TrialFacts, reference: Reference): readonly TableName[] {
  const { result } = facts;
  if (result?.changes === undefined) return [];
  const entries = (['A', 'B'] as const).flatMap((name) => entriesOf(name, facts, reference));
  const isWritten = writtenBy(entries);
  return result.changes.filter((table) => isWritten(table) && isLog(table, result, reference));
}

/** Its writes after the error, unless the program sends them only under the lock. */
function entriesOf(
  name: InstanceName,
  facts: TrialFacts,
  reference: Reference,
): readonly RecordedWrite[] {
  const sent = sentBy(name, facts);
  const failure = sent.find(({ reply }) => reply?.injected === true) ?? lostReplyOf(name, facts);
  const operation = facts.result?.operations[name];
  if (failure === undefined || operation === undefined) return [];
  // Without its lock, a program may stop quietly. After any other error, it must say so.
  if (failure.role !== 'lock' && !hasFailed(reference, name, operation)) return [];
  return operation.writes.filter(({ signature }) =>
    sent
      .filter((one) => one.signature === signature)
      .every(({ arrivedMs, guarded }) => arrivedMs > failure.arrivedMs && guarded !== true),
  );
}

/** The last request that it sent before a fault closed its connection. */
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
 * A log only grows, by no more entries than two runs add. One that equals a serial run has the
 * entry of a success, which is work.
 */
function isLog(table: TableName, result: RunResult, reference: Reference): boolean {
  const writesOf = ({ operations }: RunResult): readonly RecordedWrite[] =>
    Object.values(operations)
      .flatMap(({ writes }) => writes)
      .filter((write) => writtenBy([write])(table));
  const countOf = (run: RunResult): number =>
    writesOf(run).reduce((sum, { count }) => sum + count, 0);
  const onlyGrows = [result, ...reference.baseline.runs]
    .flatMap(writesOf)
    .every(({ objects = [] }) => objects.every(({ onlyAdds }) => onlyAdds));
  const usual = Math.max(0, ...reference.baseline.runs.map(countOf));
  const isThisTable = (one: TableName): boolean => idOf(one) === idOf(table);
  return (
    onlyGrows &&
    (usual === 0 || countOf(result) <= usual) &&
    !reference.hasData(result, ['AB', 'BA', 'A', 'B'], isThisTable)
  );
}
