/** What a test was asked to do, and how far it got. */
import type { AppProblem } from '../../chaos/model/app-report.ts';
import type { Shard } from '../../chaos/model/shard.ts';
import type { FaultSelection } from '../baseline/fault-selection.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { ServersRequest } from '../testbed/servers.ts';
import type { ServerNotes } from './server-notes.ts';
import type { PartOptions, PartResult } from './part.ts';
import type { TestPlan, TestPart } from './test-plan.ts';
import { isDeepStrictEqual } from 'node:util';
import type { Locations } from './locations.ts';
import type { TestOrigin } from '../../base/domain/provenance.ts';

export interface TestRequest
  extends
    Omit<ServersRequest, 'minServers'>,
    PartOptions,
    FaultSelection,
    Pick<Testbed, 'runId' | 'folder' | 'signal'> {
  readonly deadlineMs: number | undefined;
  /** The command line that repeats this test. */
  readonly command: string;
  readonly tool: string;
  readonly origin: TestOrigin;
  readonly shard: (Shard & { readonly fingerprint: string }) | undefined;
}

export interface TestState {
  /** The type of the dependency in which leases were found. */
  leaseSystem?: string | undefined;
  readonly startedAt: Date;
  /** Those of the test as a whole. */
  readonly problems: AppProblem[];
  readonly speedHints: string[];
  plan?: TestPlan;
  serverNotes?: ServerNotes;
  locations?: Locations;
  readonly runs: PartResult[];
}

/** A later plan has new parts, so a part is identified by its operations. */
export function runOf({ runs }: TestState, { file }: TestPart): PartResult | undefined {
  return runs.find(({ part }) => isDeepStrictEqual(part.file.pair, file.pair));
}
