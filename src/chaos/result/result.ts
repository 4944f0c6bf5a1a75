/**
 * What a run or a test showed, whichever engine produced it. The outcome, the exit code, the opening
 * of each report and the checklist are all computed from this.
 */
import type { Provenance, ServerPlace, TestedSource } from '../../base/domain/provenance.ts';
import type { Verdict } from '../model/verdict.ts';
import type { CauseCode } from '../model/violation.ts';
import { rowText } from '../model/row-text.ts';
import type { Circumstance } from '../fault-table/traits.ts';
import type { LockUse } from './lock-use.ts';

export interface CaseServers extends Pick<Provenance, 'target' | 'source'> {
  /** A kind of target or a URL scheme. Undefined for a program without a lock service. */
  readonly kind: string | undefined;
  /** Undefined in older reports. */
  readonly place: ServerPlace | undefined;
  readonly versions: readonly string[];
}

/** `example` is whatever ships with fencepost, including its built-in workers. */
export type TestedCode = 'program' | 'worker' | 'statements' | 'example';

export interface CaseVerdict {
  readonly invariant: string;
  /** False for the checks of the lock that `test` or `core` adds by itself. */
  readonly isDeclared: boolean;
  readonly verdict: Verdict;
  readonly expected: Verdict;
  /** Why the file expects or tolerates a violation. */
  readonly because?: string | undefined;
  /** The entry of `tolerate` that accepts it. */
  readonly toleratedAs?: string | undefined;
  /** For a violation: the data that shows it, and its cause or fix. */
  readonly finding?: string | undefined;
  readonly cause?: CauseCode | undefined;
}

/** One script of a scenario on one lock, or all trials of one fault of a test. */
export interface Case {
  /** The scenario or the application. */
  readonly subject: string;
  readonly title: string;
  readonly code: TestedCode;
  readonly source: TestedSource | undefined;
  readonly servers: CaseServers;
  /** The column of the matrix, for a case of `run`. */
  readonly column?: string | undefined;
  /** Set if the engine generated this case for one fault. Undefined for a scenario with written steps. */
  readonly fault: string | undefined;
  /** What is proven to have happened. */
  readonly circumstances: readonly Circumstance[];
  /** What cannot happen to this code, with the evidence. */
  readonly inapplicable?: Readonly<Partial<Record<Circumstance, string>>>;
  readonly verdicts: readonly CaseVerdict[];
  /** The evidence that the case lacks. */
  readonly problems: readonly string[];
  /** Those of `problems` that leave one invariant untested, and cast no doubt on the others. */
  readonly invariantProblems?: readonly string[];
  /** What to do about the first problem, unless the test only ended early. */
  readonly hint?: string | undefined;
  /** The user limited its trials. The case can fail, but its pass does not cover the whole fault. */
  readonly isPartial: boolean;
  /** It is partial only because of a limit on its orderings, and ran to its end. */
  readonly isLimited?: boolean;
  /** The length of its longest real pause. */
  readonly pausedMs?: number | undefined;
  /** The case is one trial on the team's servers. It adds to the full test of its fault, and does not replace it. */
  readonly isSample?: boolean | undefined;
  /** The ID of the trial that is most worth repeating on other servers. */
  readonly keyTrial?: string | undefined;
  /** A trial showed a violation that its repetition did not confirm. */
  readonly hasUnconfirmedViolation?: boolean;
  readonly endedAs?: 'interrupted' | 'unreachable' | undefined;
}

/** A scenario or a fault that did not run. */
export interface Omission {
  readonly name: string;
  readonly reason: string;
  /** The user named the scenario or fault, and an opt-in or a command would have let it run. */
  readonly isRequested: boolean;
  /** An opt-in or a command of the context would let it run. Undefined if the report does not say. */
  readonly lacksPermission?: boolean | undefined;
}

export interface ChaosResult {
  readonly runId: string;
  readonly startedAt: string;
  /** When the last shard of the run started. */
  readonly lastStartedAt: string;
  /** If the test reused trials of earlier runs: when the first of those runs started. */
  readonly oldestTrialAt?: string | undefined;
  readonly cases: readonly Case[];
  /** The problems that affect every case. */
  readonly problems: readonly string[];
  readonly omissions: readonly Omission[];
  /** What this machine was unable to observe. */
  readonly notChecked: readonly string[];
  readonly lockUse?: LockUse | undefined;
  /** `urgent` outranks a violation: servers or processes need attention now. */
  readonly cleanup: 'done' | 'failed' | 'urgent';
}

export function circumstancesWhere(
  seen: Readonly<Partial<Record<Circumstance, boolean>>>,
): readonly Circumstance[] {
  return (Object.keys(seen) as Circumstance[]).filter((one) => seen[one] === true);
}

/** Such as `redis://10.0.0.1:6379 (Redis 7.0.15)`. */
export function caseServersText({ kind, place, target, source, versions }: CaseServers): string {
  const names: Record<ServerPlace, string | undefined> = {
    lab: `the lab's ${kind ?? 'servers'}`,
    compose: `a copy of ${source?.paths[0] ?? 'the Compose file'}`,
    live: target,
  };
  const name = names[place ?? 'live'] ?? kind ?? 'no lock service';
  return versions.length === 0 ? name : `${name} (${versions.join(', ')})`;
}

export function findingText(
  row: Parameters<typeof rowText>[0] | undefined,
  explanation: string | undefined,
): string | undefined {
  const sentences = [row && `The data showed ${rowText(row)}.`, explanation].filter(Boolean);
  return sentences.length === 0 ? undefined : sentences.join(' ');
}
