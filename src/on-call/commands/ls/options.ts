/** The parsed options of `ls`. */
import type { TargetOptions } from '../../../cli/target-options.ts';
import type { SampleOptions } from '../common/sample-option.ts';

export interface ListOptions extends TargetOptions, SampleOptions {
  readonly all?: boolean;
  readonly pattern?: readonly string[];
  readonly convention?: readonly string[];
  readonly state?: readonly string[];
  readonly owner?: string;
  readonly stuck?: true;
  readonly verbose?: true;
  readonly table?: string;
  /** Milliseconds, or a keyword. */
  readonly observe?: number | 'auto' | 'off';
  /** In milliseconds. */
  readonly maxHold?: number;
  readonly rate?: number;
  readonly limit?: number;
  readonly headers: boolean;
  readonly output: string;
  /** The capture file to write. */
  readonly save?: string;
  readonly force?: boolean;
  /** A capture to list instead of a target. */
  readonly from?: string;
  /** A capture to compare with. */
  readonly diff?: string;
  /** Describe the columns instead of listing locks. */
  readonly explain?: true;
}
