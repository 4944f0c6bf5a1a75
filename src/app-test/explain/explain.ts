/** Explains the violations of a trial: their causes, and its schedule with the conflicts marked. */
import type { ScheduleStep, Violation } from '../../domain/run/app-report.ts';
import type { RecordedViolation, TrialRecord } from '../record/trial.ts';
import { analyzeCause } from './causes.ts';
import { stepsOf } from './steps.ts';

export interface Explanation {
  readonly violations: readonly Violation[];
  readonly steps: readonly ScheduleStep[];
}

/** Of a batch, only the first requests are marked. */
const maxDuplicates = 4;

export function explain(record: TrialRecord): Explanation {
  const concernsData = record.violations.some(({ kind }) => kind !== 'lock');
  const diagnosis = concernsData ? analyzeCause(record, record.oneProcess) : undefined;
  const conflictsMs = [
    ...(diagnosis?.stepsMs ?? []),
    ...record.violations.flatMap(({ requestsMs = [] }) => requestsMs.slice(0, maxDuplicates)),
    ...record.violations.flatMap((violation) => lockStepsMs(violation, record)),
  ];
  return {
    violations: record.violations.map(
      ({ invariant, kind, detail, rows, differences, ignore, cause }) => ({
        ...{ invariant, kind, detail },
        ...(rows && { rows }),
        ...(differences && { differences }),
        ...(ignore && { ignore }),
        cause: kind === 'lock' ? cause : diagnosis?.cause,
      }),
    ),
    steps: stepsOf(record, new Set(conflictsMs.filter((atMs) => atMs !== undefined))),
  };
}

/** The steps that violate a built-in invariant. */
function lockStepsMs(
  { cause, atMs }: RecordedViolation,
  { grants, events, requests }: TrialRecord,
): readonly (number | undefined)[] {
  if (cause === undefined) return [];
  if (cause.code === 'lease-too-long') return [atMs];
  const heldMs = grants
    .filter(
      ({ fromMs, toMs = Infinity }) => fromMs < (atMs ?? Infinity) && toMs >= (atMs ?? Infinity),
    )
    .map(({ fromMs }) => fromMs);
  const eventsMs = (kind: string): number[] =>
    events.filter((event) => event.kind === kind).map((event) => event.atMs);
  if (cause.code === 'lock-order') return [...heldMs, ...eventsMs('blocked'), atMs];
  if (cause.code === 'release-skipped') return [...heldMs, ...eventsMs('fault')];
  const index = requests.findIndex((request) => request.atMs === atMs);
  const check = requests
    .slice(0, Math.max(0, index))
    .findLast(({ instance }) => instance === requests[index]?.instance);
  // A read of the lock just before the request is the check that came too early.
  return [...heldMs, atMs, check?.role === 'lock' && !check.writes ? check.atMs : undefined];
}
