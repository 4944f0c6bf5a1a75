/** What makes a test slower than it could be, and what the user can do about it. */
import type { Baseline } from '../baseline/baseline.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { ReuseEvidence } from '../reuse/kept-processes.ts';
import { parallelObstacle, reuseObstacle, wantsReuse } from '../instance/sharing.ts';

const [minRestarts, maxRestartHints] = [2, 3];

interface TrialSharing {
  /** How many trials can run side by side. */
  readonly parallelism: number;
  /** A trial that mostly waits can run beside them, on further servers. */
  readonly hasSpare: boolean;
  /** Why the trials share less than they could. */
  readonly hints: readonly string[];
}

export function sharingOf(
  { file, live, direct, prepared, copied }: Testbed,
  { profile }: Baseline,
  {
    parallelism = 1,
    isParallelismOptional = false,
  }: { parallelism?: number | undefined; isParallelismOptional?: boolean },
): TrialSharing {
  const restarts = wantsReuse(file) ? reuseObstacle(file, profile) : undefined;
  const obstacle = parallelObstacle(file, { live, hasDirectConnections: direct.size > 0 });
  const waits = parallelism > 1 ? obstacle : undefined;
  const hints = [
    restarts && `The service was started for every trial, because ${restarts}`,
    waits &&
      `${isParallelismOptional ? '' : '--jobs had no effect. '}The trials ran one at a time, because ${waits}`,
  ];
  return {
    parallelism: waits === undefined ? parallelism : 1,
    // Other servers would lack the sessions that the serial runs had.
    hasSpare: (obstacle ?? prepared.callers ?? copied) === undefined,
    hints: hints.filter((hint) => hint !== undefined),
  };
}

/** Why processes were replaced and how often, most frequent reason first. */
function frequentRestarts({ restarts }: ReuseEvidence): readonly (readonly [string, number])[] {
  return [...restarts].filter(([, count]) => count >= minRestarts).sort(([, a], [, b]) => b - a);
}

function restartCause(reason: string): string {
  return `because a process that had run before ${reason}. If it caches data in memory, such as sessions, turn that off for the test. If that data does not matter, add its tables or keys to "ignore".`;
}

/** For the user who is waiting. */
export function restartNote(evidence: ReuseEvidence): string | undefined {
  const [[reason] = []] = frequentRestarts(evidence);
  return reason && `restarting the service, ${restartCause(reason)}`;
}

export function restartHints(evidence: ReuseEvidence): readonly string[] {
  return frequentRestarts(evidence)
    .slice(0, maxRestartHints)
    .map(([reason, count]) => `The service was restarted ${count} times, ${restartCause(reason)}`);
}
