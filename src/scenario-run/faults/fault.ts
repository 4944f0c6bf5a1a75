/**
 * The faults of scenario steps, which can also act on a worker. Common faults are listed in
 * catalog.ts. A system lists its own in `ScenarioSupport`.
 */
import type { FaultOn } from '../../chaos/server-faults/fault.ts';
import type { SystemFaultContext } from '../../chaos/server-faults/system-fault.ts';
import type { Participant } from './participant.ts';

export interface FaultContext extends SystemFaultContext {
  readonly worker: Participant;
}

export type Fault = FaultOn<FaultContext>;
