/** Decides whether an instance has finished its unit of work, and whether a run is over. */
import type { Testbed } from '../testbed/testbed.ts';
import type { LockTracker } from '../lock/tracker.ts';
import type { Instance } from '../instance/instance.ts';
import type { Exchange } from '../traffic/trace.ts';
import { drainMs, idleMs } from '../testbed/timing.ts';
import { followsAnswers } from '../testbed/known-ends.ts';
import type { Wakeups } from './wakeups.ts';
import { unitKindOf } from '../unit/kinds.ts';
import { answeredWork, hasFallenSilent } from '../unit/request.ts';
import type { UnitOfWork, UnitTraits } from '../unit/unit.ts';
import { WorkWatch, type ProgramKnowledge } from '../unit/work-watch.ts';

export class Completion {
  readonly watch: WorkWatch;
  readonly unit: UnitOfWork;
  readonly traits: UnitTraits;
  /** The run confirms a violation, so even a known path gets the full wait. */
  waitsInFull = false;
  /** The run has ended without the full wait, because its path was known. */
  hasSkippedWait = false;
  /** The full wait has shown requests after an answer, for which no earlier run waited. */
  hasFoundLateWork = false;
  readonly #testbed: Testbed;
  readonly #wakeups: Wakeups;

  constructor(testbed: Testbed, tracker: LockTracker, wakeups: Wakeups, known: ProgramKnowledge) {
    const kind = unitKindOf(testbed.file, known.profile);
    this.#testbed = testbed;
    this.#wakeups = wakeups;
    this.watch = new WorkWatch(testbed, tracker, wakeups, known);
    this.unit = kind.open(this.watch);
    this.traits = kind.traits(known.profile);
  }

  /** The longest that an instance may take to finish. */
  get timeoutMs(): number {
    const { profile } = this.watch.known;
    const limitMs = this.#testbed.file.app.timeout + (this.unit.delayMs ?? 0);
    if (profile === undefined || profile.routine !== undefined || this.traits.endsWithExit)
      return limitMs;
    // The silence that shows its end is not time that the program takes.
    return limitMs + 2 * (idleMs + profile.sectionMs + profile.startupGapMs);
  }

  isFinished(instance: Instance): boolean {
    const { program, valve } = instance;
    if (pendingWrites(instance).length > 0) return false;
    if (!program.closed) return this.unit.hasEnded(instance);
    return valve.trace.inFlight.size === 0 || this.watch.isQuiet(instance, drainMs);
  }

  /** Whether a run is over, once its instances seem to have finished. A service may yet send more. */
  isOver(instances: readonly Instance[]): boolean {
    if (this.unit.isDrained?.(instances) === false) return false;
    const running = instances.filter(
      ({ name, program }) => !program.closed && this.watch.profileOf(name)?.routine === undefined,
    );
    const recent = running.filter((one) => !this.watch.isQuiet(one, idleMs));
    if (recent.some((one) => this.waitsInFull || !this.#isAtKnownEnd(one))) return false;
    this.hasSkippedWait ||= recent.length > 0;
    for (const one of running) if (!recent.includes(one)) this.#rememberEnd(one);
    return true;
  }

  #isAtKnownEnd(instance: Instance): boolean {
    return (
      this.unit.awaitsNext?.(instance) === true ||
      this.#testbed.knownEnds.endsAfter(answeredWork(instance)) === true
    );
  }

  #rememberEnd(instance: Instance): void {
    const [work, profile] = [answeredWork(instance), this.watch.profileOf(instance.name)];
    // The first run cannot tell late work from a timer, which would cost every trial the full wait.
    if (profile === undefined && work.steps.some((one) => followsAnswers(one, work.answers)))
      return;
    if (this.#testbed.knownEnds.add(work) && profile?.triggerWaits === true)
      this.hasFoundLateWork = true;
  }

  /** Whether a second trigger to a process has been handled, while the first is held. */
  isSecondFinished(instance: Instance): boolean {
    const { triggers, valve } = instance;
    const answeredMs = triggers.get('B')?.atMs;
    if (answeredMs === undefined || valve.trace.inFlight.size > 0) return false;
    return hasFallenSilent(this.watch, instance, drainMs, 'B');
  }

  /** @returns for how long it has made no progress, if that shows that it is waiting */
  silenceMs(instance: Instance): number | undefined {
    const forMs = this.unit.idleMs(instance);
    return !instance.isStarting && this.watch.isQuiet(instance, forMs) ? forMs : undefined;
  }

  /** Whether a timer has just sent a write. Its reply may be all that keeps the instance from having finished. */
  awaitsTimer(instance: Instance): boolean {
    return pendingWrites(instance).some(
      ({ isBackground, arrivedMs }) =>
        isBackground === true && !this.#wakeups.hasPassed(arrivedMs, idleMs),
    );
  }
}

function pendingWrites({ valve }: Instance): readonly Exchange[] {
  return [...valve.trace.inFlight].filter(
    ({ request }) => request.effect === 'write' && request.blocking !== true,
  );
}
