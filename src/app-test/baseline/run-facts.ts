/** What the strategies need to know about a run without a fault. */
import type { ProgramFacts } from '../strategies/strategy.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { workOf } from '../traffic/transactions.ts';
import { unitTraitsOf } from '../unit/kinds.ts';
import { failoverFacts } from './failover-facts.ts';
import type { Sequence } from './plain-runs.ts';
import { replyPoints } from './points.ts';
import type { SerialModel } from './serial-sequences.ts';
import { waiterFacts } from './waiter-facts.ts';

type RunFacts = ReturnType<typeof replyPoints> &
  ReturnType<typeof failoverFacts> &
  ReturnType<typeof waiterFacts> &
  Pick<ProgramFacts, 'unit' | 'recoveryMs' | 'takeoverMs'> & {
    readonly work: ReturnType<typeof workOf>;
  };

export function factsOfRun(
  testbed: Testbed,
  model: SerialModel,
  { first, instance, faultFree }: Sequence,
): RunFacts {
  const { file } = testbed;
  return {
    ...replyPoints(first, instance),
    ...failoverFacts(testbed, first),
    ...waiterFacts(testbed, model, faultFree),
    unit: unitTraitsOf(file, model.profile),
    recoveryMs: file.app.takeover ?? file.app.timeout,
    takeoverMs: file.app.takeover,
    work: workOf(first),
  };
}
