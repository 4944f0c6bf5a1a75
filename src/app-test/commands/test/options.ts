/** The parsed options of `test`. */
import type { TestRequest } from '../../sweep/test-state.ts';
import type { TrialLogHeader } from '../../../chaos/store/trial-log.ts';
import type { ComposeOptions, IsolationOptions } from '../../../cli/shared-options.ts';
import type { ChaosOptions } from '../../../cli/runs/options.ts';

export const defaultAppFile = 'fencepost.app.yaml';

export interface TestOptions extends ChaosOptions {
  readonly fault?: readonly string[];
  /** For the lab, if the file names none. */
  readonly lockSystem?: string | undefined;
  readonly primaryName?: string | undefined;
  readonly only?: string;
  readonly naturalExpiry?: true;
  readonly verbose?: true;
  readonly refreshData?: true;
  readonly jobs?: number | undefined;
  /** Set by `run core`, which runs only the situations. */
  readonly isCore?: true;
  /** Set by `checklist --collect`. A selected fault that does not apply is then skipped. */
  readonly collecting?: Pick<TestRequest, 'maxAttempts' | 'laterTrials' | 'likeliestFirst'> & {
    /** Whether the trials of an earlier run are recent enough, and tested the present code. */
    readonly isCurrent: (earlier: TrialLogHeader) => boolean;
  };
}

export interface InitOptions extends ComposeOptions, IsolationOptions {
  readonly file: string;
  readonly force?: true;
  readonly detect?: true;
  /** Milliseconds. */
  readonly deadline?: number;
  readonly setup?: readonly string[];
  readonly allowAddress?: readonly string[];
  readonly har?: string;
  readonly harHost?: string;
  readonly trigger?: readonly string[];
  /** Each with the number of times that `--trigger` precedes it. */
  readonly body?: readonly { readonly text: string; readonly triggerCount: number }[];
  readonly header?: readonly string[];
}
