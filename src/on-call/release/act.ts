/**
 * Steps shared by all actions that modify a server: rechecking it, and logging before and after.
 */
import { valueOf } from '../../base/domain/known.ts';
import type { Backend } from '../../locks/backend.ts';
import {
  exitCodes,
  FencepostError,
  GuardRefused,
  Interrupted,
  type ExitCode,
  errorMessage,
  systemReason,
} from '../../base/domain/errors.ts';
import { isSameCluster } from '../../locks/model/cluster-id.ts';
import type { ServerInfo } from '../../locks/model/server-info.ts';
import type { ReleaseResult } from '../../locks/model/release.ts';
import { refusedRelease, unknownRelease } from '../../locks/release-results.ts';
import {
  CopyFailed,
  placeWord,
  type AuditEntry,
  type AuditLog,
  type AuditPlace,
} from '../release-log/audit-log.ts';
import type { Guard } from './guard.ts';
import { clusterIdOf, type GuardedPlan } from './plan.ts';

/** The exit code of each result before verification. */
export const exitOfResult: Readonly<Record<ReleaseResult['outcome'], ExitCode>> = {
  released: exitCodes.ok,
  refused: exitCodes.refused,
  'changed-hands': exitCodes.changed,
  'already-gone': exitCodes.changed,
  unknown: exitCodes.inconclusive,
  'foreign-removed': exitCodes.violated,
};

export interface Operator {
  readonly user: string;
  readonly host: string;
}

/** Where the outcome was recorded. `not-begun`: refused before the intent was written. */
export type LogResult =
  | { readonly kind: 'line'; readonly place: AuditPlace }
  | { readonly kind: 'not-begun' }
  | { readonly kind: 'failed'; readonly reason: string };

/** An intent that is in the log. */
export interface LoggedIntent {
  /** Its position, as `placeWord` formats it. */
  readonly intent: string;
  readonly record: (outcome: string, more?: object) => Promise<LogResult>;
}

/** Logs the intent durably. Refuses the release if that fails. */
export async function recordIntent(
  log: AuditLog,
  facts: Pick<AuditEntry, 'lock' | 'clusterId'> & Readonly<Record<string, unknown>>,
): Promise<LoggedIntent | ReleaseResult> {
  const { lock, clusterId } = facts;
  const loggedAt = (place: AuditPlace): LoggedIntent => {
    const intent = placeWord(place);
    const entry = { kind: 'outcome', lock, clusterId, intent } as const;
    return {
      intent,
      record: (outcome, more) => recordOutcome(log, { ...entry, outcome, ...more }),
    };
  };
  try {
    return loggedAt(await log.append({ kind: 'intent', ...facts }));
  } catch (error) {
    // The intent was written locally, so it requires an outcome.
    if (error instanceof CopyFailed) await loggedAt(error.place).record('refused');
    return refusedRelease(
      `the release log cannot be written: ${systemReason(error)}`,
      'choose another file with --audit-log FILE, or fix the --audit-copy command',
    );
  }
}

/** Returns a logging failure instead of throwing, because the release has already happened. */
export async function recordOutcome(log: AuditLog, entry: AuditEntry): Promise<LogResult> {
  try {
    return { kind: 'line', place: await log.append(entry) };
  } catch (error) {
    return { kind: 'failed', reason: errorMessage(error) };
  }
}

/** @throws {GuardRefused} for the first refusing guard */
export function requireUnrefused([first]: readonly Guard[]): void {
  if (first === undefined) return;
  const { name, text, remedy } = first;
  throw new GuardRefused(`refused by ${name}: ${text}`, {
    code: 'guard-refused',
    ...(remedy === undefined ? {} : { hint: remedy }),
  });
}

/** Returns a refusal if the server changed while the operator was reviewing the plan. */
export async function changedServer(
  backend: Backend,
  planned: ServerInfo,
  signal: AbortSignal,
): Promise<ReleaseResult | undefined> {
  const difference = serverDifference(planned, await backend.probe(signal));
  return difference === undefined
    ? undefined
    : refusedRelease(
        difference,
        'the server changed after the plan was made; run the command again',
      );
}

/**
 * Runs `step` once. Converts any error except an interruption into an outcome.
 * @throws {Interrupted} nothing was sent
 */
export async function queryOnce<R>(step: () => Promise<R>): Promise<R | ReleaseResult> {
  try {
    return await step();
  } catch (error) {
    if (error instanceof Interrupted) throw error;
    const reason = errorMessage(error);
    const definite = error instanceof FencepostError && error.definite;
    return definite ? refusedRelease(reason, undefined, reason) : unknownRelease(reason, reason);
  }
}

/** Returns the plan fields that every action logs. */
export function actFacts(
  plan: GuardedPlan,
  operator: Operator,
): Pick<AuditEntry, 'lock' | 'clusterId'> & Readonly<Record<string, unknown>> {
  const { ref, recognition } = plan.detail;
  return { lock: ref.name, ...requestFacts(plan, operator), convention: recognition.convention };
}

export function requestFacts(
  { request, display, probe, guards }: Omit<GuardedPlan, 'detail'>,
  operator: Operator,
): Pick<AuditEntry, 'clusterId'> & Readonly<Record<string, unknown>> {
  return {
    clusterId: clusterIdOf(probe),
    lineage: probe.lineage,
    ...operator,
    target: display,
    context: request.context,
    production: request.production !== undefined,
    reason: request.reason,
    overrides: Object.fromEntries(request.overrides),
    guards: guards.map(({ name, level, state, text }) => ({ name, level, state, text })),
  };
}

function serverDifference(planned: ServerInfo, now: ServerInfo): string | undefined {
  if (!isSameCluster(clusterIdOf(planned), clusterIdOf(now))) {
    return `the server ID changed: ${clusterIdOf(planned) ?? '?'} → ${clusterIdOf(now) ?? '?'}`;
  }
  // A leader and a follower accept writes alike.
  if (planned.writable.can && now.writable.can) return undefined;
  const roles = [planned, now].map(({ server }) => valueOf(server.role) ?? '?');
  if (roles[0] !== roles[1]) return `the server role changed: ${roles.join(' → ')}`;
  return now.writable.can ? undefined : now.writable.reason;
}
