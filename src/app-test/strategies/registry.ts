/** The strategy of each fault. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { TrialSpec } from '../../chaos/model/app-report.ts';
import { crash } from './crash.ts';
import { cut } from './cut.ts';
import { error } from './error.ts';
import { losePrimary } from './lose-primary.ts';
import { loseReply } from './lose-reply.ts';
import { loseVote } from './lose-vote.ts';
import { overlap } from './overlap.ts';
import { pause } from './pause.ts';
import { stop } from './stop.ts';
import type { ProgramFacts, Strategy } from './strategy.ts';
import { serverOutage } from './server-outage.ts';
import { partition } from './partition.ts';
import { waiter } from './waiter.ts';
import { isCustomFault, type FaultWith } from '../../chaos/fault-table/table.ts';
import { lockRequest } from './lock-request.ts';
import { slowHolder } from './slow-holder.ts';

type ClientFault = FaultWith<{ test: object; servers: undefined }>;

/** A server fault needs an entry only if the steps of `serverOutage` do not fit it. */
const strategies: Readonly<Record<ClientFault, Strategy> & Record<string, Strategy>> = {
  overlap,
  error,
  pause,
  crash,
  stop,
  'lose-reply': loseReply,
  cut,
  waiter,
  'lock-request': lockRequest,
  'slow-holder': slowHolder,
  'lose-replica': pause,
  'lose-server': pause,
  'change-leader': pause,
  'lose-primary': losePrimary,
  'lose-vote': loseVote,
  partition,
};

export function strategyOf(fault: AppFaultName): Strategy {
  const own = isCustomFault(fault) ? undefined : strategies[fault];
  return own ?? serverOutage;
}

/** The trials of these faults, without those that depend on the results of others. */
export function planTrials(
  faults: readonly AppFaultName[],
  program: ProgramFacts,
): readonly TrialSpec[] {
  return faults.flatMap((fault) =>
    strategyOf(fault)
      .plan(program)
      .map((place) => ({ fault, ...place, operations: program.operations })),
  );
}
