/** Converts a checker's findings on one lock to a result, in the same way for all checkers. */
import { invariantId } from '../../chaos/model/scenario.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { Span } from '../../base/domain/span.ts';
import type { CheckResult } from '../../chaos/model/verdict.ts';
import type { HistoryIndex, IndexedLock } from '../../locks/history/model/history.ts';

/** A checker's findings on one lock. The precedence is violation, doubt, then not exercised. */
export interface Findings {
  readonly violation?: { readonly witness: readonly number[]; readonly note: string } | undefined;
  /** Why the verdict is inconclusive. */
  readonly doubt?: string | undefined;
  /** The doubt comes from ordinary overlap or a lost reply; no client event suggests a violation. */
  readonly onlyUnobserved?: boolean;
  /** How many times the history exercised the invariant; 0 is never a pass. */
  readonly exercised: number;
  /** Sentence for `held`. */
  readonly held: string;
  /** Sentence for `not-exercised`: what did not happen. */
  readonly idle: string;
  /** Appended to the note of any verdict. */
  readonly remarks?: readonly string[];
}

/** Returns one result per lock, or one `not-exercised` result if there are no locks. */
export function perLock(
  history: HistoryIndex,
  spec: Pick<InvariantSpec, 'name' | 'level'>,
  judge: (lock: IndexedLock) => Findings,
): readonly CheckResult[] {
  const invariant = invariantId(spec);
  if (history.locks.size === 0) {
    const note = 'the history mentions no lock';
    return [{ invariant, verdict: 'not-exercised', witness: [], exercised: 0, note }];
  }
  return [...history.locks.values()].map((lock) => ({
    invariant,
    lock: lock.name,
    ...conclude(judge(lock), lock),
  }));
}

function conclude(found: Findings, lock: IndexedLock): Omit<CheckResult, 'invariant' | 'lock'> {
  const { exercised } = found;
  const say = (note: string): string => [note, ...(found.remarks ?? [])].join('; ');
  if (found.violation !== undefined) {
    const witness = [...new Set(found.violation.witness)].sort((a, b) => a - b);
    return {
      verdict: 'violated',
      witness,
      exercised: Math.max(1, exercised),
      note: say(found.violation.note),
    };
  }
  if (found.doubt !== undefined) {
    const needsServerEvidence = found.onlyUnobserved === true && lock.observations.length === 0;
    return {
      verdict: 'inconclusive',
      witness: [],
      exercised,
      note: say(found.doubt),
      ...(needsServerEvidence ? { needsServerEvidence } : {}),
    };
  }
  if (exercised === 0) {
    return { verdict: 'not-exercised', witness: [], exercised, note: say(found.idle) };
  }
  return { verdict: 'held', witness: [], exercised, note: say(found.held) };
}

/** Returns `factor * lease + add` in ns, or undefined if it depends on an unknown lease. */
export function spanNs(span: Span, leaseMs: number | undefined): number | undefined {
  if (span.leaseFactor !== 0 && leaseMs === undefined) return undefined;
  return (span.leaseFactor * (leaseMs ?? 0) + span.addMs) * 1e6;
}

/** Formats nanoseconds as milliseconds: `2000 ms`, `0.05 ms`. */
export function formatNs(ns: number): string {
  const ms = ns / 1e6;
  return `${Number.isInteger(ms) ? ms : Number(ms.toPrecision(3))} ms`;
}

/** `1 takeover`, `2 takeovers`. */
export function count(amount: number, thing: string): string {
  return `${amount} ${thing}${amount === 1 ? '' : 's'}`;
}

export function longestLease({ grants }: IndexedLock): number | undefined {
  const leases = grants.flatMap(({ leaseMs }) => leaseMs ?? []);
  return leases.length === 0 ? undefined : leases.reduce((a, b) => Math.max(a, b));
}
