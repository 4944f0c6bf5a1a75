/** A job table has its lease and the history of its attempts in one row. After a takeover, that history differs. */
import { writesIn, type RecordedWrite } from '../record/result.ts';
import type { TrialFacts } from '../record/trial.ts';
import type { Reference } from './reference.ts';
import { objectOf } from './tables.ts';
import { writtenBy } from './writes.ts';

/**
 * The columns of a lease's row that only a claim writes, such as `attempts`, or only a release that no serial run has,
 * such as the `errors` of a failed attempt. The status and the result of the job are not among them.
 */
export function attemptColumns(facts: TrialFacts, reference: Reference): readonly string[] {
  const { result, requests } = facts;
  if (result === undefined) return [];
  const has = (effect: 'acquire' | 'release', write: RecordedWrite): boolean =>
    requests.some((one) => one.signature === write.signature && one.lockEffect === effect);
  const writes = writesIn(result);
  const claims = writes.filter((one) => has('acquire', one));
  const releases = writes.filter((one) => has('release', one));
  const ofLease = [...claims, ...releases];
  const isWork = writtenBy([
    ...reference.baseline.runs.flatMap(writesIn).filter((one) => !has('acquire', one)),
    ...writes.filter((one) => one.role === 'data' && !ofLease.includes(one)),
  ]);
  return (result.changes ?? [])
    .filter((table) => writtenBy(claims)(table) && writtenBy(releases)(table))
    .flatMap((table) =>
      ofLease
        .flatMap(({ objects = [] }) => objects)
        .flatMap(({ name, columns = [] }) => (name === objectOf(table.name) ? columns : []))
        .filter((column) => !isWork(table, column))
        .map((column) => `${table.name}.${column}`),
    );
}
