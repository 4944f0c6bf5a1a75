/** What a test left open, sorted for a reader. */
import { amount } from '../../base/domain/amount.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { AppReport } from '../../chaos/model/app-report.ts';
import { shortRequest } from '../../chaos/model/short-request.ts';

/** Each gap once. Those that explain a "not tested" in the table come first. */
export function gapLines(report: AppReport): readonly string[] {
  return [
    ...faultGaps(report),
    ...invariantGaps(report),
    ...report.gaps.flatMap(({ kind, text }) => (kind === 'limit' ? text : [])),
    ...(report.outcome === 'passed' ? [...callerGaps(report), ...selectionGaps(report)] : []),
  ];
}

/** The faults that did not run, and the requests at which a fault could not be injected. */
function faultGaps({ skippedFaults, trials, progress }: AppReport): readonly string[] {
  const skipped = skippedFaults.map(({ fault }) => fault);
  // A problem explains a default fault that lacks permission.
  const open = skippedFaults.filter(
    ({ isInapplicable, lacksPermission }) =>
      isInapplicable !== true && !(lacksPermission === true && progress.isDefault),
  );
  const missed = trials.flatMap(({ fault, note, pair, target }) =>
    note === undefined || (pair ?? target) !== undefined || skipped.includes(fault)
      ? []
      : { fault, reason: note },
  );
  const byReason = groupBy([...open, ...missed], ({ reason }) => reason);
  return [...byReason].map(([reason, same]) => {
    const faults = groupBy(same, ({ fault }) => fault);
    const names = [...faults].map(([fault, { length }]) =>
      skipped.includes(fault) ? fault : `${amount(length, 'case')} of ${fault}`,
    );
    return `${names.join(', ')}: ${reason}.`;
  });
}

function invariantGaps({ verdicts, scope, faults, outcome }: AppReport): readonly string[] {
  const { errorInvariants = [] } = scope ?? {};
  const hasFault = faults.some((fault) => fault !== 'overlap');
  return verdicts.flatMap(({ invariant, builtIn, verdict }) => {
    if (errorInvariants.includes(invariant) && hasFault)
      return `${invariant} is not checked after a fault, when an error can be correct.`;
    // Any other outcome has a reason of its own for the missing trials.
    const isUnexplained = outcome === 'passed' && !builtIn && verdict === 'not-exercised';
    return isUnexplained ? `No trial exercised ${invariant}.` : [];
  });
}

function callerGaps({ scope }: AppReport): readonly string[] {
  return scope?.callers === 'one' && scope.operations.length > 0
    ? ['A race between two different callers. To test it, add app.b.vars.']
    : [];
}

/** A user who has chosen no fault may take the default ones for all. */
function selectionGaps({ progress, origin }: AppReport): readonly string[] {
  return progress.isDefault && origin?.isCore !== true
    ? ['Other faults, such as crash. To add those that apply, use --fault all.']
    : [];
}

/** The notes that `gapLines` leaves out or shortens, for `--verbose` and the details of the page. */
export function gapDetails(report: AppReport): readonly string[] {
  return [
    ...report.gaps.flatMap(({ kind, text }) => (kind === 'limit' ? [] : text)),
    ...report.skippedFaults.flatMap(({ fault, reason, isInapplicable }) =>
      isInapplicable === true ? `${fault} does not apply: ${reason}.` : [],
    ),
    ...report.background.map(
      (request) =>
        `${shortRequest(request)} appears to be sent by a timer, so no fault was injected at it.`,
    ),
  ];
}
