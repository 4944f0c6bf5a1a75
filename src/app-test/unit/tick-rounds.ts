/** Follows one instance through a round: a whole tick of each of its jobs, with all its critical sections. */
import type { RoundPlan } from '../instance/cycle.ts';
import type { Instance } from '../instance/instance.ts';
import type { TimingProfile } from '../instance/profile.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import { drainMs, lockWaitMs } from '../testbed/timing.ts';
import type { Exchange, SentRequest } from '../traffic/trace.ts';
import type { WorkWatch } from './work-watch.ts';

export class Rounds {
  /** The next tick must wait. */
  isOver = false;
  readonly #watch: WorkWatch;
  readonly #instance: Instance;
  readonly #profile: TimingProfile;
  readonly #plan: RoundPlan;
  #fromMs = 0;
  #count = 1;

  constructor(watch: WorkWatch, instance: Instance, profile: TimingProfile, plan: RoundPlan) {
    this.#watch = watch;
    this.#instance = instance;
    this.#profile = profile;
    this.#plan = plan;
  }

  begin(): void {
    this.isOver = false;
    this.#count += 1;
    this.#fromMs = performance.now();
    this.#instance.valve.trace.progressMs = this.#fromMs;
    this.#instance.valve.deferrals.review();
  }

  /** Whether it has taken a lock, and has yet to send the release. It may have lost that lock. */
  get isInSection(): boolean {
    return this.#grants.some((grant) => !this.#hasLeft(grant));
  }

  /** Whether every job has had its tick. A batch may yet go on to its next item. */
  get isComplete(): boolean {
    const { records, polls } = this.#plan;
    const [steps, grants] = [this.#steps, this.#grants];
    const hasPolled = polls.every((poll) =>
      steps.some(({ signature, repliedMs }) => signature === poll && repliedMs !== undefined),
    );
    const hasRun = (record: string): boolean =>
      grants.some((grant) => grant.record === record) || this.#wasSkipped(record);
    return (
      hasPolled && records.every(hasRun) && polls.length + grants.length > 0 && !this.isInSection
    );
  }

  /** Whether a request belongs to the next round. @param sharesChannel other requests could wait behind it */
  defers({ channel, signature, request }: SentRequest, sharesChannel: boolean): boolean {
    const { records, polls, locksItems } = this.#plan;
    const { valve } = this.#instance;
    if (!this.#isStep(signature)) return false;
    const isOfJob = !locksItems || records.some((record) => request.records?.includes(record));
    const beginsTick = polls.includes(signature) || isOfJob;
    const hasRested = performance.now() - valve.trace.progressMs > drainMs;
    if (
      !this.isOver &&
      beginsTick &&
      (hasRested || !sharesChannel) &&
      !valve.isHolding &&
      this.isComplete
    )
      this.#end();
    if (this.isOver) this.#dropBegin(channel);
    return this.isOver;
  }

  /** @param idleMs the silence that ends a round which lacks a step */
  hasEnded(idleMs: number): boolean {
    const [watch, instance] = [this.#watch, this.#instance];
    const last = this.#steps.at(-1);
    const restsFor = (forMs: number): boolean => watch.isQuiet(instance, forMs, last?.arrivedMs);
    if (this.isOver) return restsFor(watch.tailMs(instance));
    if (last === undefined || watch.holds(instance.name)) return false;
    if (instance.valve.hasSuspendedRequests) return false;
    // After a refusal, it may be waiting to try again.
    const isDone = this.isComplete && last.busyRecord === undefined;
    if (isDone ? restsFor(watch.tailMs(instance)) : watch.isQuiet(instance, idleMs)) this.#end();
    return this.isOver;
  }

  /** The point of a trial may be in a later tick. */
  #end(): void {
    const awaitsPoint = this.#instance.valve.breakpoint !== undefined;
    if (awaitsPoint && this.#count < this.#plan.workRounds) this.begin();
    else this.isOver = true;
  }

  /** The BEGIN of the next tick has already passed. It is no point of this one. */
  #dropBegin(channel: string): void {
    const last = this.#instance.valve.trace.exchanges.findLast((one) => one.channel === channel);
    if (last?.request.sql?.control === 'begin') last.ordinal = 0;
  }

  #isStep(signature: string): boolean {
    return this.#plan.polls.includes(signature) || this.#profile.acquires.includes(signature);
  }

  /** The polls and the acquires of this round. */
  get #steps(): readonly Exchange[] {
    return this.#instance.valve.trace.exchanges.filter(
      ({ signature, arrivedMs, isBackground }) =>
        arrivedMs >= this.#fromMs && isBackground !== true && this.#isStep(signature),
    );
  }

  get #grants(): readonly InstanceGrant[] {
    return this.#watch.grantsOf(this.#instance.name).filter(({ fromMs }) => fromMs >= this.#fromMs);
  }

  /** One of several jobs has found its lock busy, and has not tried again. */
  #wasSkipped(record: string): boolean {
    const refusal = this.#steps.findLast(({ busyRecord }) => busyRecord === record);
    const sinceMs = performance.now() - (refusal?.repliedMs ?? Infinity);
    return this.#plan.repeats.size > 0 && sinceMs > lockWaitMs;
  }

  #hasLeft({ record, fromMs, toMs, releasedBy }: InstanceGrant): boolean {
    const { acquires, releases } = this.#profile;
    const isLastAttempt = ({
      signature,
      arrivedMs,
      repliedMs,
      request,
      reply,
    }: Exchange): boolean =>
      arrivedMs > fromMs &&
      repliedMs !== undefined &&
      releases.includes(signature) &&
      !acquires.includes(signature) &&
      mayConcern(request, record) &&
      (toMs !== undefined || reply === undefined || reply.injected === true);
    return releasedBy !== undefined || this.#instance.valve.trace.exchanges.some(isLastAttempt);
  }
}

/** A statement names no record, and neither does the revocation of an etcd lease. */
function mayConcern({ sql, records = [] }: Exchange['request'], record: string): boolean {
  return sql !== undefined || records.length === 0 || records.includes(record);
}
