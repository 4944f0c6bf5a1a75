/** The one judgment of a grant's holder. Whatever says "alive" or "dead" takes it from here. Pure. */
import type { OwnerEvidence, LockSnapshot } from './lock.ts';
import { demandOf } from './holder.ts';
import type { RenewalSample, SeenRenewal } from './lease.ts';
import { renewingClients } from './requests.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { TargetError, type FencepostError } from '../../base/domain/errors.ts';
import { unknown, valueOf } from '../../base/domain/known.ts';

export type LivenessVerdict = 'alive' | 'likely-alive' | 'undecided' | 'likely-dead' | 'dead';

export interface Liveness {
  readonly verdict: LivenessVerdict;
  /** Sentences, strongest first. */
  readonly reasons: readonly string[];
}

/** What has been read about a grant. A listing has no `evidence`. */
export interface HolderFacts extends Partial<
  Pick<
    LockSnapshot,
    'recorded' | 'seenRenewal' | 'mayRenewIrregularly' | 'mayOthersExtend' | 'waiters' | 'requests'
  >
> {
  readonly evidence?: readonly OwnerEvidence[];
}

/**
 * `alive` requires an observed renewal by the holder or the server's confirmation. `likely-dead` requires an
 * overdue renewal of a lease that cannot be fixed, or other evidence of death. Conflicting evidence
 * gives `undecided`.
 */
export function judgeLiveness(facts: HolderFacts, sample?: RenewalSample): Liveness {
  const reasons = [...renewalReasons(facts, sample)];
  for (const item of facts.evidence ?? []) {
    reasons.push(
      item.finding.kind === 'unknown'
        ? `${item.name}: unknown, ${item.finding.reason}`
        : `${item.name}: ${item.finding.value} (${item.source})`,
    );
  }
  return { verdict: decide(facts, sample), reasons };
}

function decide(facts: HolderFacts, sample: RenewalSample | undefined): LivenessVerdict {
  if (waiterMayRenew(facts) || hasEnded(sample)) return 'undecided';
  if (isExtendedAnonymously(facts, sample))
    return strongestPoints(evidenceAfter(facts, sample)).alive ?? 'undecided';
  return sample?.outcome === 'renewed' ? 'alive' : weigh(facts, sample);
}

/** The server does not say who has extended a lease. */
export function waiterMayRenew({ waiters }: HolderFacts): boolean {
  return demandOf(waiters)?.seen === 'extensions';
}

/** A longer lease would show only that some client has extended it. A sample of commands names the client. */
export function isExtenderUnknown({ mayOthersExtend, requests }: HolderFacts): boolean {
  return mayOthersExtend === true && renewingClients(requests).length === 0;
}

/** The lease is being extended, and nothing shows that the holder does it. */
export function isExtendedAnonymously(facts: HolderFacts, sample?: RenewalSample): boolean {
  if (!isExtenderUnknown(facts) || hasEnded(sample)) return false;
  return sample?.outcome === 'renewed' || standingRenewal(facts, sample) !== undefined;
}

function hasEnded(sample: RenewalSample | undefined): boolean {
  const outcome = sample?.outcome;
  return outcome === 'gone' || outcome === 'changed-hands' || outcome === 'discarded';
}

function weigh(facts: HolderFacts, sample: RenewalSample | undefined): LivenessVerdict {
  const points = strongestPoints(evidenceAfter(facts, sample));
  const alive = points.alive ?? (standingRenewal(facts, sample) && 'likely-alive');
  const dead = points.dead ?? (hasStoppedRenewing(facts, sample) ? 'likely-dead' : undefined);
  if (alive !== undefined && dead !== undefined) return 'undecided';
  return alive ?? dead ?? 'undecided';
}

export function seemsDead(facts: HolderFacts, sample?: RenewalSample): boolean {
  const verdict = decide(facts, sample);
  return verdict === 'dead' || verdict === 'likely-dead';
}

export function seemsAlive(facts: HolderFacts, sample?: RenewalSample): boolean {
  const verdict = decide(facts, sample);
  return verdict === 'alive' || verdict === 'likely-alive';
}

/** Also true if other evidence contradicts it, so that the verdict is `undecided`. */
export function hasSignOfLife(facts: HolderFacts, sample?: RenewalSample): boolean {
  return (
    seemsAlive(facts, sample) || strongestPoints(evidenceAfter(facts, sample)).alive !== undefined
  );
}

/** What the observation and the earlier renewals show, as sentences. */
export function renewalReasons(facts: HolderFacts, sample?: RenewalSample): readonly string[] {
  const observed = sample === undefined ? [] : [sample.note];
  if (waiterMayRenew(facts)) return [...observed, 'a waiter may be extending the lease'];
  const isAnonymous = isExtenderUnknown(facts);
  if (sample?.outcome === 'renewed')
    return isAnonymous ? [...observed, 'the holder or a waiter extends the lease'] : observed;
  const standing = standingRenewal(facts, sample);
  if (standing !== undefined) {
    const ago = formatDuration(standing.agoMs);
    return [
      ...observed,
      `${isAnonymous ? 'some client' : 'the holder'} was seen to renew ${ago} ago, and the next renewal is not overdue`,
    ];
  }
  const silence =
    recordedLapse(facts) ??
    (sample?.outcome === 'not-renewed' ? explainSilence(sample) : undefined);
  return silence === undefined ? observed : [...observed, silence];
}

/** Applies if it is not known how often the holder renews. */
const assumedIntervalMs = 60_000;
const renewalDelayMs = 1000;

/** An earlier renewal remains evidence of life until the next one is overdue, or the holder is seen to be gone. */
export function standingRenewal(
  facts: HolderFacts,
  sample: RenewalSample | undefined,
): { readonly agoMs: number; readonly overdueInMs: number } | undefined {
  const { agoMs = Infinity, intervalMs = assumedIntervalMs } = lastRenewal(facts) ?? {};
  const overdueInMs = 1.5 * intervalMs + renewalDelayMs - agoMs;
  if (overdueInMs <= 0 || renewalIsOverdue(sample)) return undefined;
  return strongestPoints(evidenceAfter(facts, sample)).dead ? undefined : { agoMs, overdueInMs };
}

function lastRenewal({ seenRenewal, recorded }: HolderFacts): SeenRenewal | undefined {
  const renewals = recorded?.grant?.renewals;
  if (renewals === undefined) return seenRenewal;
  return {
    agoMs: Math.min(renewals.lastAgoMs, seenRenewal?.agoMs ?? Infinity),
    intervalMs: renewals.intervals?.longestMs ?? seenRenewal?.intervalMs,
  };
}

export function hasStoppedRenewing(facts: HolderFacts, sample: RenewalSample | undefined): boolean {
  if (recordedLapse(facts) !== undefined && facts.mayRenewIrregularly !== true) return true;
  return renewalIsOverdue(sample) && sample?.mayBeFixedLease !== true;
}

/** Fewer renewals do not show that the holder follows a schedule. */
const minScheduledRenewals = 3;

/** The holder renewed at regular intervals, and has missed two renewals. */
export function recordedLapse({ recorded }: HolderFacts): string | undefined {
  const { count = 0, intervals, silentMs = 0 } = recorded?.grant?.renewals ?? {};
  if (intervals === undefined || count < minScheduledRenewals) return undefined;
  const { usualMs, longestMs } = intervals;
  const isRegular = longestMs <= 1.5 * usualMs + renewalDelayMs;
  return isRegular && silentMs > 2 * longestMs + renewalDelayMs
    ? `renewed every ${formatDuration(usualMs)}, but not in the last ${formatDuration(silentMs)}`
    : undefined;
}

/** The evidence that was read before an observation, without the signs of life that its silence has ended. */
export function evidenceAfter(
  { evidence = [] }: HolderFacts,
  sample: RenewalSample | undefined,
): readonly OwnerEvidence[] {
  const silentMs = sample?.outcome === 'not-renewed' ? sample.windowMs : 0;
  return evidence.map((one) =>
    silentMs > (one.lapsesAfterMs ?? Infinity) ? { ...one, points: 'none' } : one,
  );
}

function strongestPoints(evidence: readonly OwnerEvidence[]): {
  alive: 'alive' | 'likely-alive' | undefined;
  dead: 'dead' | 'likely-dead' | undefined;
} {
  const points = new Set(evidence.map((item) => item.points));
  const first = <P extends OwnerEvidence['points']>(...order: P[]): P | undefined =>
    order.find((point) => points.has(point));
  return { alive: first('alive', 'likely-alive'), dead: first('dead', 'likely-dead') };
}

/** Whether the library's renewal point is known and passed without a renewal. */
export function renewalIsOverdue(sample: RenewalSample | undefined): boolean {
  if (sample?.outcome !== 'not-renewed') return false;
  const neededMs = valueOf(sample.neededMs);
  return neededMs !== undefined && sample.windowMs >= neededMs;
}

/** Explains what the absence of a renewal implies about the holder. */
function explainSilence(sample: RenewalSample): string {
  const { neededMs } = sample;
  if (neededMs.kind === 'unknown') return `the holder may be alive: ${neededMs.reason}`;
  if (sample.mayBeFixedLease === true && !renewalIsOverdue(sample))
    return 'the holder may be alive: some clients never renew this kind of lock';
  if (!renewalIsOverdue(sample))
    return `the holder may be alive: a renewal is overdue only after ${formatDuration(neededMs.value)}`;
  return sample.mayBeFixedLease === true
    ? 'either the holder has stopped, or it set a fixed lease that the library does not renew'
    : 'a renewal is overdue, unless the application changed or disabled automatic renewal';
}

/** Continues "renewed once" or "no renewal". The first two reads of a lease have no pause between them. */
export function periodWords(windowMs: number): string {
  return windowMs < 1 ? 'between two reads' : `in ${formatDuration(windowMs)}`;
}

/** A result without observations or a count of renewals. */
export function noSample(outcome: RenewalSample['outcome'], note: string): RenewalSample {
  const missing = unknown(note);
  return { windowMs: 0, neededMs: missing, observations: [], renewals: missing, outcome, note };
}

/** The server failed during an observation. `sample` is what had been read until then. */
export class ObservationFailed extends TargetError {
  readonly sample: RenewalSample;

  constructor(cause: TargetError, sample: RenewalSample) {
    const { message, code, hint, definite } = cause;
    super(message, { code, definite, cause, hint });
    this.sample = sample;
  }
}

/** Returns the sample collected before this error. */
export function sampleBefore(error: FencepostError): RenewalSample {
  return error instanceof ObservationFailed
    ? error.sample
    : noSample('discarded', `observation stopped early: ${error.message}`);
}
