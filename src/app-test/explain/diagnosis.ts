/** The result of every rule that explains a violation. */
import { createHash } from 'node:crypto';
import type {
  Anomaly,
  AnomalyCode,
  CauseCode,
  ViolationCause,
} from '../../chaos/model/violation.ts';
import type { Access } from './accesses.ts';

type StepMs = number | undefined;

export interface Diagnosis {
  readonly cause: ViolationCause;
  readonly anomaly?: Anomaly | undefined;
  /** The names that `serial` could ignore to accept the violation. */
  readonly ignore?: readonly string[];
  /** The times of the steps that conflict. */
  readonly stepsMs: readonly StepMs[];
}

export function causedBy(code: CauseCode, text: string, ...stepsMs: StepMs[]): Diagnosis {
  return { cause: { code, text }, stepsMs };
}

/** The table, key or request, for a sentence. */
export function nameOf({ object, request }: Access): string {
  return object || (request.sql === undefined ? request.text : 'the database');
}

/** @param acts the accesses that do the damage. They identify the anomaly in other schedules of the same bug. */
export function anomalyOf(
  code: AnomalyCode,
  accesses: readonly Access[],
  acts: readonly Access[] = accesses,
): Anomaly {
  const signatures = [...new Set(acts.map(({ request }) => request.signature))].sort();
  const digest = createHash('sha256').update(signatures.join()).digest('hex').slice(0, 6);
  const named = accesses.filter(
    ({ object, request }) => object !== '' || request.sql === undefined,
  );
  return { code, objects: [...new Set(named.map(nameOf))], id: `${code}:${digest}` };
}

/** The diagnosis of a race in a program without a lock. */
export function unlocked(
  text: string,
  anomaly: Anomaly | undefined,
  ...stepsMs: StepMs[]
): Diagnosis {
  return { cause: { code: 'no-lock', text }, anomaly, stepsMs };
}
