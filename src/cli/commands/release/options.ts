/** What commander hands to the action of `release`. */
import type { ActOptions } from '../../release-consent.ts';

export interface ReleaseCommandOptions extends ActOptions {
  readonly observe: number | 'auto' | 'off';
  readonly hold?: number;
  readonly endSession?: true;
  readonly fenceFloor?: string;
  readonly notify?: string;
  readonly verify?: number;
  /** The capture of a bulk release. */
  readonly from?: string;
  readonly waitExpiry?: true;
  /** Asked once the plan is shown, where no reason was given; undefined is none. */
  readonly askReason?: () => Promise<string | undefined>;
}
