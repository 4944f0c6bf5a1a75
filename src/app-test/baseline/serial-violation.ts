/** Reports an invariant that is violated without concurrency, and whether the program may be at fault. */
import { otherInstance, type InstanceName } from '../../chaos/model/app-report.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import type { Executor } from '../engine/executor.ts';
import { checkFinalState, checkInvariants } from '../engine/invariants.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import { ignoreInconclusive } from '../../chaos/services/inconclusive.ts';
import { requireNone } from './checks.ts';
import { type SerialModel, baselineRun } from './serial-sequences.ts';

const programHint =
  'It is satisfied by the prepared data, and nothing ran concurrently, so the program may have a bug that needs no race. Correct the program, or the invariant if this result is intended.';

/**
 * After a violation, checks the invariant on the prepared data, and after the first operation alone.
 * @param violations of a run in which `first` ran before the other instance
 * @throws {Inconclusive}
 */
export async function requireNoneInSequence(
  pool: KeptProcesses,
  model: SerialModel,
  first: InstanceName,
  violations: readonly Violation[],
): Promise<void> {
  if (violations.length === 0) return;
  const { testbed } = pool;
  const same = async (found: readonly Violation[]): Promise<readonly Violation[]> =>
    [...found, ...(await checkInvariants(testbed, 'during'))].filter(
      ({ invariant }) => invariant === violations[0]?.invariant,
    );
  const runAlone = async (executor: Executor): Promise<readonly Violation[] | undefined> => {
    if ((await same(await checkInvariants(testbed, 'after'))).length > 0) return undefined;
    await executor.start(first);
    await executor.finish();
    return same(await checkFinalState(executor, { faultFree: executor.exchanges, periodic: [] }));
  };
  await pool.clear();
  // An invariant may need a table that the program creates.
  const alone = await baselineRun(testbed, model, 'violation')
    .run([first], runAlone)
    .catch(ignoreInconclusive);
  requireNone(alone ?? [], `after ${first} ran alone, without a fault`, programHint);
  requireNone(
    violations,
    `after ${first} and ${otherInstance(first)} ran one after the other, without a fault`,
    alone ? programHint : undefined,
  );
}
