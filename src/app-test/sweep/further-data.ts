/** Gives further sets of servers the data of `prepare`, and checks that their trials can be compared with the baselines. */
import { ignoreInconclusive } from '../../chaos/services/inconclusive.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { restorePrepared, withStepsOf } from '../engine/reset.ts';
import { serialRules } from '../file/schema.ts';
import { comparesData } from '../record/result.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';

/** A second run of `prepare` may write other times and random IDs, which `serial` would take for damage. */
export class FurtherData {
  /** Set once a set has been refused. */
  speedHint: string | undefined;
  readonly #baseline: Baseline;
  /** The first set on which the steps have run again stands for the others. */
  #isRepeatable: Promise<boolean | undefined> | undefined;

  constructor(baseline: Baseline) {
    this.#baseline = baseline;
  }

  /**
   * Call it before the first trial of a set. A trial that replaces the lock servers only copies their data.
   * @returns undefined if no trial may run on it
   * @throws {Inconclusive}
   */
  async prepare(pool: KeptProcesses): Promise<KeptProcesses | undefined> {
    const { testbed } = pool;
    const baseline = this.#baseline;
    await restorePrepared(withStepsOf(testbed, baseline));
    const isCompared = comparesData(serialRules(testbed.file), baseline.faults);
    if (!isCompared || testbed.prepared.hasRunSteps !== true) return pool;
    this.#isRepeatable ??= baseline.furtherRuns.agreesOn(pool, baseline).catch(ignoreInconclusive);
    const isRepeatable = await this.#isRepeatable;
    if (isRepeatable === true) return pool;
    await pool.clear();
    const outcome =
      isRepeatable === false
        ? 'the program had another result after a second run of those steps. Let them write fixed IDs and times.'
        : 'the program did not complete a run after a second run of those steps. Its output is in baselines/further-servers.';
    this.speedHint = `The trials ran one at a time, because the data of "prepare" could not be copied to further servers, and ${outcome}`;
    return undefined;
  }
}
