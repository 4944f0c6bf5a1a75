/** What `waiter`, and the checks of the lock client, need to know about a program. */
import { guardedSignatures, type LockModel } from '../engine/lock-model.ts';
import type { ProgramFacts } from '../strategies/strategy.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { Exchange } from '../traffic/trace.ts';

export function waiterFacts(
  { store, live }: Testbed,
  model: LockModel,
  faultFree: readonly Exchange[],
): Pick<ProgramFacts, 'guarded' | 'canEnqueue'> {
  const joinsQueue = faultFree.some(
    ({ lockEffect, request }) =>
      lockEffect === 'acquire' && request.records?.some((record) => record.endsWith('/')),
  );
  return {
    guarded: guardedSignatures(faultFree, model),
    canEnqueue: joinsQueue && store.enqueue !== undefined && !live,
  };
}
