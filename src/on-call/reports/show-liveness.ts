/** The part of `show` that says whether the holder is alive. */
import { renewalReasons, type LivenessVerdict } from '../../locks/model/liveness.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import type { NextSteps } from './show-next.ts';

interface ShownLiveness extends Pick<NextSteps, 'lock' | 'sample' | 'liveness'> {
  readonly verbose: boolean;
}

export function livenessLines(
  { lock, liveness, sample, verbose }: ShownLiveness,
  paint: Paint,
): readonly string[] {
  if (liveness === undefined) return [];
  const verdict = paintVerdict(liveness.verdict, paint);
  const watched =
    sample === undefined ? ['the lease was not watched for renewals (--observe off)'] : [];
  if (verbose) return [verdict, ...liveness.reasons, ...watched];
  const job = lock.evidence.find(({ name }) => name === 'job');
  if (job?.finding.kind === 'known' && sample?.outcome !== 'renewed')
    return [`${verdict}: ${job.finding.value}`];
  const observed = renewalReasons(lock, sample);
  const findings = lock.evidence
    .filter(
      ({ name, points }) => points !== 'none' || (name !== 'idle-time' && lock.chain === undefined),
    )
    .flatMap(({ finding }) =>
      finding.kind !== 'unknown'
        ? finding.value
        : finding.remedy === undefined
          ? []
          : finding.reason,
    );
  return [`${verdict}: ${[...observed, ...findings, ...watched].join('; ')}`];
}

function paintVerdict(verdict: LivenessVerdict, paint: Paint): string {
  const word = verdict.replace('-', ' ').toUpperCase();
  switch (verdict) {
    case 'alive':
    case 'likely-alive':
      return paint.good(word);
    case 'undecided':
      return paint.warn(word);
    case 'likely-dead':
    case 'dead':
      return paint.bad(word);
  }
}
