/** What makes a test slower than it could be, and what the user can do about it. */
import type { Baseline } from '../baseline/baseline.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { ReuseEvidence } from '../reuse/kept-processes.ts';
import { parallelObstacle, reuseObstacle, wantsReuse } from '../instance/sharing.ts';

const [minRestarts, maxRestartHints] = [2, 3];

/** Further servers take seconds to start, and would not speed up a shorter test. */
const minLongTestMs = 30_000;

/** Why the trials must run one at a time. */
export function obstacleOf({ file, live, direct, isIsolated }: Testbed): string | undefined {
  return parallelObstacle(file, { live, isIsolated, hasDirectConnections: direct.size > 0 });
}

/** Why the trials shared less than they could. @param parallelism what the user asked for */
export function sharingHints(
  testbed: Testbed,
  { profile }: Baseline,
  parallelism: number | undefined,
  tookMs: number,
): readonly string[] {
  const restarts = wantsReuse(testbed.file) ? reuseObstacle(testbed.file, profile) : undefined;
  const wouldGain = parallelism === undefined ? tookMs > minLongTestMs : parallelism > 1;
  const obstacle = wouldGain ? obstacleOf(testbed) : undefined;
  const option = parallelism === undefined ? '' : '--jobs had no effect. ';
  return [
    restarts && `The service was started for every trial, because ${restarts}`,
    obstacle && `${option}The trials ran one at a time, because ${obstacle}`,
  ].filter((hint) => hint !== undefined);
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
