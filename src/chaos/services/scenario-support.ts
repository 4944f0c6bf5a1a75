/** What `run` requires of a lock system. */
import type { ChaosSupport } from '../protocol/support.ts';
import type { SystemFault } from '../server-faults/system-fault.ts';

export interface ScenarioSupport extends ChaosSupport {
  /** The faults that only this system has. */
  faults?(): Promise<readonly SystemFault[]>;
}
