/**
 * A worker that claims a row with `locked_by` and `locked_at` has a lease, whose length only its code knows. The names
 * are a guess, so they only prevent a pass without a pause.
 */
import { allFaults, type SkippedFault } from '../../chaos/model/app-faults.ts';
import type { AppProblem } from '../../chaos/model/app-report.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { durableWrites, workOf } from '../traffic/transactions.ts';
import type { WarmUp } from './warm-up.ts';

export function undeclaredClaim(
  { file, lock, systems }: Testbed,
  skippedFaults: readonly SkippedFault[],
  runs: readonly WarmUp[],
): AppProblem | undefined {
  const wantsPause =
    skippedFaults.some(({ fault }) => fault === 'pause') &&
    (file.faults?.includes(allFaults) ?? true);
  if (lock !== undefined || !wantsPause || file.app.replicas === 1) return undefined;
  const writes = runs.flatMap(({ instance }) => [
    ...durableWrites(workOf(instance.valve.trace.exchanges)).keys(),
  ]);
  for (const [name, { type }] of Object.entries(file.dependencies)) {
    const statements = writes.flatMap(({ channel, request }) =>
      channel === name ? request.text : [],
    );
    const convention = systems.get(type)?.suggestClaim?.(statements);
    if (convention === undefined) continue;
    return {
      code: 'lock-not-taken',
      message: `the program seems to claim a row in "${name}" for a worker, but the file declares no lock, so no holder was paused`,
      hint: `Replace that dependency with this section, and complete the words in capitals: lock: { system: ${type}, convention: ${convention} }. If no other worker ever takes over such a row, add: faults: [overlap]`,
    };
  }
  return undefined;
}
