/** The parsed options of `release`. */
import type { ActOptions } from '../common/release-consent.ts';
import type { SampleOptions } from '../common/sample-option.ts';

export interface ReleaseCommandOptions extends ActOptions, SampleOptions {
  readonly observe: number | 'auto' | 'off';
  readonly holderStopped?: string;
  readonly hold?: number;
  readonly set?: readonly string[];
  readonly deleteRow?: true;
  readonly endSession?: true;
  readonly fenceFloor?: string;
  readonly notify?: string;
  readonly verify?: number;
  /** The capture of a bulk release. */
  readonly from?: string;
  /** The log entry of the release to undo. */
  readonly undo?: string;
  readonly verbose?: true;
  readonly waitExpiry?: true;
}
