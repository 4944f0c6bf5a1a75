/** What a fault of an application test implements. */
import type { PausePoint, TrialSpec } from '../../domain/run/app-report.ts';
import type { Baseline } from '../baseline.ts';
import type { EnvironmentRequest } from '../environment.ts';
import type { Trial, Verdict } from '../trial.ts';

export interface AppFault {
  /** Called before anything is started. @returns why the fault does not apply, if it does not */
  whyNot?(request: EnvironmentRequest): string | undefined | Promise<string | undefined>;
  /** Set if the fault acts on the lock servers. On a live target, that requires permission. */
  readonly minServers?: number;
  /** Each trial gets a new lock service from the lab. */
  readonly destroysServers?: true;
  /** Where the fault is injected. Each item is one trial. */
  plan(baseline: Baseline): readonly Pick<TrialSpec, 'point' | 'timing'>[];
  /** Each trial is repeated with B held at each point that it reached after its takeover. */
  readonly pairs: boolean;
  /** Restricts the pairs of a point. */
  readonly selectPairs?: (
    point: PausePoint,
    pointsOfB: readonly PausePoint[],
  ) => readonly PausePoint[];
  /**
   * Runs the instances and injects the fault. A trial passes only if this adds to `trial.evidence`,
   * and all of it holds.
   * @throws {Inconclusive}
   */
  readonly inject: (trial: Trial) => Promise<Verdict>;
  /** The usual fix for a business invariant that this fault violates, without a final period. */
  readonly fix: string;
}
