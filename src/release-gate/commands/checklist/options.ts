/** The parsed options of `checklist`. */
import type { ComposeOptions } from '../../../cli/shared-options.ts';
import type { TargetOptions } from '../../../cli/target-options.ts';
import type { TestOptions } from '../../../app-test/commands/test/options.ts';

export const defaultChecklistFile = 'fencepost.checklist.yaml';

export interface ChecklistOptions
  extends
    TargetOptions,
    ComposeOptions,
    Pick<
      TestOptions,
      | 'lab'
      | 'allow'
      | 'allowWrites'
      | 'override'
      | 'deadline'
      | 'maxPoints'
      | 'maxPairs'
      | 'isolation'
    > {
  readonly audit?: readonly string[];
  readonly runs: string;
  readonly output: string;
  readonly verbose?: true;
  readonly collect?: true;
  readonly keepGoing?: true;
  readonly testsOnly?: true;
  readonly jobs?: number;
  readonly profile?: string;
  readonly waivers?: string;
}
