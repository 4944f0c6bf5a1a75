/** Combines the renewal samples of the servers that have a copy of a Redlock. */
import { TargetError } from '../../../../base/domain/errors.ts';
import type { RenewalSample } from '../../../../locks/model/lease.ts';
import { renewalIsOverdue, sampleBefore } from '../../../../locks/model/liveness.ts';

/**
 * A renewal on any server shows a live holder. "Overdue" and "gone" must hold for every copy, so
 * otherwise the least conclusive sample is reported.
 * @throws {TargetError} no server answered until the end
 */
export async function combineSamples(
  pending: readonly Promise<RenewalSample>[],
  servers: number,
): Promise<RenewalSample | undefined> {
  const failures: TargetError[] = [];
  const samples = await Promise.all(
    pending.map((sample) =>
      sample.catch((error: unknown) => {
        if (!(error instanceof TargetError)) throw error;
        failures.push(error);
        return sampleBefore(error);
      }),
    ),
  );
  const [failure] = failures;
  if (failure !== undefined && failures.length === samples.length) throw failure;
  const replaced = samples.filter(({ outcome }) => outcome === 'changed-hands');
  const [shown] = replaced.length > servers / 2 ? replaced : samples.toSorted(byPriority);
  const renewed = samples.filter(({ outcome }) => outcome === 'renewed').length;
  return shown && { ...shown, note: `${shown.note} (renewed on ${renewed} of ${servers} servers)` };
}

const priority: readonly RenewalSample['outcome'][] = [
  'renewed',
  'discarded',
  'not-renewed',
  'not-applicable',
  'changed-hands',
  'gone',
];

function byPriority(a: RenewalSample, b: RenewalSample): number {
  return (
    priority.indexOf(a.outcome) - priority.indexOf(b.outcome) ||
    Number(renewalIsOverdue(a)) - Number(renewalIsOverdue(b))
  );
}
