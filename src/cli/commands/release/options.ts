/** What commander hands to the action of `release`. */
import type { ActOptions } from '../../release-consent.ts';

/** How long a release is looked at afterwards, unless `--verify` says so. */
export const defaultVerifyMs = 10_000;

export interface ReleaseCommandOptions extends ActOptions {
  readonly observe: number | 'auto' | 'off';
  readonly hold?: number;
  readonly endSession?: true;
  readonly fenceFloor?: string;
  readonly notify?: string;
  readonly verify: number;
  readonly waitExpiry?: true;
  /** Asked once the plan is shown, where no reason was given; undefined is none. */
  readonly askReason?: () => Promise<string | undefined>;
}
