/** The parsed options of `release`. */
import type { ActOptions } from '../common/release-consent.ts';

export interface ReleaseCommandOptions extends ActOptions {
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
  /** The caller prompts for overrides after a refusal. */
  readonly asksForOverrides?: true;
  /** Prompts for a missing reason after the plan is shown. Returns undefined for no reason. */
  readonly askReason?: () => Promise<string | undefined>;
}
