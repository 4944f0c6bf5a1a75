/** The parsed options of `run`. */
import type { ChaosOptions } from '../../../cli/runs/options.ts';

export interface RunOptions extends ChaosOptions {
  readonly matrix?: string;
  readonly seed?: string;
  readonly repeat: number;
  readonly varySeed?: true;
  readonly workerSchema?: true;
  readonly filter?: string;
  readonly resource?: string;
  readonly controls: boolean;
  readonly plan?: string;
  readonly shrink?: true;
}
