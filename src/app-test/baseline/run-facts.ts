/** What the strategies need to know about a run without a fault. */
import { guardedSignatures } from '../engine/lock-model.ts';
import type { ProgramFacts } from '../strategies/strategy.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { workOf } from '../traffic/transactions.ts';
import { unitTraitsOf } from '../unit/kinds.ts';
import type { Sequence } from './plain-runs.ts';
import { replyPoints } from './points.ts';
import type { SerialModel } from './serial-sequences.ts';

type RunFacts = ReturnType<typeof replyPoints> &
  Pick<ProgramFacts, 'replicaWaits' | 'needsReplicatedFailover' | 'guarded' | 'canEnqueue'> &
  Pick<ProgramFacts, 'unit' | 'recoveryMs' | 'takeoverMs' | 'maxPauseMs'> & {
    readonly work: ReturnType<typeof workOf>;
  };

export function factsOfRun(
  { file, lock, store, live }: Testbed,
  model: SerialModel,
  { first, instance, faultFree }: Sequence,
): RunFacts {
  const waits = first.filter(({ request }) => request.awaitsReplicas === true);
  const joinsQueue = faultFree.some(
    ({ lockEffect, request }) =>
      lockEffect === 'acquire' && request.records?.some((record) => record.endsWith('/')),
  );
  return {
    ...replyPoints(first, instance),
    replicaWaits: waits.map(({ signature }) => signature),
    // Without an election, the lab cannot bring a dead primary back.
    needsReplicatedFailover:
      waits.length > 0 && lock?.target.scheme.failover?.electsLaggingReplica === true,
    guarded: guardedSignatures(faultFree, model),
    canEnqueue: joinsQueue && store.enqueue !== undefined && !live,
    unit: unitTraitsOf(file, model.profile),
    recoveryMs: file.app.takeover ?? file.app.timeout,
    takeoverMs: file.app.takeover,
    maxPauseMs: file.app.maxPause,
    work: workOf(first),
  };
}
