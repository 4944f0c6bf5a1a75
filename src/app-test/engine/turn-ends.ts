/**
 * Ends the turn of a service at its answer, if the same requests and replies have been followed by
 * silence before. The end of the trial still waits for that silence, so no late request is lost.
 */
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { AnsweredWork, KnownEnds } from '../environment/known-ends.ts';
import { profileFor } from '../instance/profile.ts';
import { answeredWork } from './completion.ts';
import type { Scene } from './scene.ts';

export class TurnEnds {
  readonly #scene: Scene;
  readonly #known: KnownEnds | undefined;
  /** When each turn was ended without waiting. */
  readonly #endedMs = new Map<InstanceName, number>();

  /** @param known without it, every turn waits */
  constructor(scene: Scene, known: KnownEnds | undefined) {
    this.#scene = scene;
    this.#known = known;
  }

  /** Whether an actor that is not held has finished its work. */
  hasEnded(name: InstanceName): boolean {
    const work = this.#answered(name);
    if (this.#scene.isFinished(name)) {
      if (work !== undefined) this.#known?.add(work);
      return true;
    }
    if (work === undefined || this.#known?.pauseMsAfter(work) !== 0) return false;
    if (!this.#scene.instance(name).program.isAsleep(work.answers[0]?.atMs)) return false;
    this.#endedMs.set(name, performance.now());
    return true;
  }

  /** Call it when both have finished. @returns why the trial was not the planned schedule */
  verify(): string | undefined {
    // The requests of two triggers to one process cannot be told apart once both may run.
    for (const [name, endedMs] of this.#scene.sharesProcess ? [] : this.#endedMs) {
      const work = answeredWork(this.#scene.instance(name), name);
      if (!work.exchanges.some((one) => one.arrivedMs > endedMs && one.ordinal > 0 && !one.idle))
        continue;
      this.#known?.add(work);
      return `${name} went on after its turn had ended`;
    }
    return undefined;
  }

  #answered(name: InstanceName): AnsweredWork | undefined {
    const scene = this.#scene;
    const { triggerWaits, tailMs } = profileFor(scene.baseline.profile, name);
    const instance = scene.instance(name);
    const isAnswered = instance.triggers.get(name) !== undefined && scene.heldBy(name).length === 0;
    return isAnswered && triggerWaits && tailMs === 0 ? answeredWork(instance, name) : undefined;
  }
}
