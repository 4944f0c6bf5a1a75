/** The best evidence for each violated invariant: its shortest schedule, its fix, and how to repeat it. */
import type { Finding, TrialReport } from '../../chaos/model/app-report.ts';
import { bestFindings } from '../../chaos/model/app-verdicts.ts';
import { actionText } from '../file/actions.ts';
import type { AppFile } from '../file/read.ts';
import { fixFor, hasDiagnosis } from './fixes.ts';
import { isConfirmed } from '../../chaos/result/trial.ts';

/** @param command the `fencepost test` command line, without `--only` */
export function findingsOf(
  trials: readonly TrialReport[],
  command: string,
  app?: AppFile['app'],
): readonly Finding[] {
  const reads = [app?.trigger, app?.b?.trigger, ...Object.values(app?.operations ?? {})]
    .flatMap((steps) => (steps?.length === 1 ? steps.map(actionText) : []))
    .filter((text) => text.startsWith('GET '));
  // The trial that confirmed another is the better evidence.
  const borrows = ({ confirmedBy }: TrialReport): number => Number(confirmedBy !== undefined);
  const ordered = trials.toSorted((a, b) => borrows(a) - borrows(b));
  return bestFindings(
    ordered.flatMap((trial) => {
      const {
        id,
        fault,
        actualFault,
        expiry,
        unrepeated,
        need,
        operations,
        heldMs,
        steps = [],
      } = trial;
      return trial.violations.map((violation) => ({
        ...violation,
        fault,
        actualFault,
        need,
        operations,
        heldMs,
        trial: id,
        expiry,
        unrepeated,
        confirmed: isConfirmed(trial, violation),
        steps,
        fix: fixFor(violation, actualFault ?? fault, reads),
        isFixGeneral: hasDiagnosis(violation, actualFault ?? fault) ? undefined : true,
        replay: `${command} --only ${id}`,
      }));
    }),
    trials.flatMap(({ id, shared }) => (shared === true ? id : [])),
  );
}
