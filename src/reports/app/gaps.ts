/** What a test left open, sorted for a reader. JSON has every note as the engine wrote it. */
import { amount } from '../../domain/amount.ts';
import { groupBy } from '../../domain/group-by.ts';
import type { AppReport } from '../../domain/run/app-report.ts';
import { shortRequest } from '../../domain/run/short-request.ts';

/** These notes describe the method, and the reader can change nothing about them. */
const methodNotes = [
  /\bNot compared in "/,
  /\bpairs? not reached: /,
  /\bserial accepts other generated /,
  /\bso B could not overtake A\.$/,
];

/** Reasons in the reader's terms. Any other is shown as it is. */
const plainReasons: readonly (readonly [RegExp, string])[] = [
  [/ is too long to wait for$/, '$&. Give the program a shorter lease for the test'],
  [/^instance B did not wait for the lock$/, 'the program does not wait for a busy lock'],
  [
    /^A stopped waiting for the slow step .*/,
    'the program timed out while fencepost delayed a reply. Raise the timeouts of its clients for the test',
  ],
  [
    / by default \(use --fault \S+\)$/,
    ' by default. To wait, run another test with --fault FAULTS',
  ],
];

/** Each gap once, the faults first. */
export function gapLines(report: AppReport): readonly string[] {
  const notes = new Set(report.trials.flatMap(({ note }) => note ?? []));
  const isDetail = (line: string): boolean =>
    methodNotes.some((pattern) => pattern.test(line)) ||
    [...notes].some((note) => line.endsWith(`: ${note}.`));
  return [
    ...faultGaps(report),
    ...report.notCovered.filter((line) => !isDetail(line)),
    ...(report.outcome === 'passed' ? [...invariantGaps(report), ...callerGaps(report)] : []),
  ];
}

/** The faults that did not run, and the requests at which a fault could not be injected. */
function faultGaps({ skippedFaults, trials }: AppReport): readonly string[] {
  const skipped = skippedFaults.map(({ fault }) => fault);
  const missed = trials.flatMap(({ fault, note, pair, target }) =>
    note === undefined || (pair ?? target) !== undefined || skipped.includes(fault)
      ? []
      : { fault, reason: note },
  );
  const byReason = groupBy([...skippedFaults, ...missed], ({ reason }) => plainReason(reason));
  return [...byReason].map(([reason, same]) => {
    const faults = groupBy(same, ({ fault }) => fault);
    const names = [...faults].map(([fault, { length }]) =>
      skipped.includes(fault) ? fault : `${amount(length, 'case')} of ${fault}`,
    );
    return `${names.join(', ')}: ${reason.replace(/FAULTS$/, [...faults.keys()].join(','))}.`;
  });
}

/** Without the exit code and output of an instance, which differ between trials. */
function plainReason(reason: string): string {
  return plainReasons.reduce(
    (text, [pattern, plain]) => text.replace(pattern, plain),
    reason.replace(/ \((?:exit code \d|[^()]*, output: ).*\)$/s, ''),
  );
}

function invariantGaps({ verdicts = [], scope, faults }: AppReport): readonly string[] {
  const { errorInvariants = [] } = scope ?? {};
  const hasFault = faults.some((fault) => fault !== 'overlap');
  return verdicts.flatMap(({ invariant, builtIn, verdict }) => {
    if (errorInvariants.includes(invariant) && hasFault)
      return `${invariant} is not checked after a fault, when an error can be correct.`;
    return !builtIn && verdict === 'not-exercised' ? `No trial exercised ${invariant}.` : [];
  });
}

function callerGaps({ scope }: AppReport): readonly string[] {
  return scope?.callers === 'one' && scope.operations.length > 0
    ? ['A race between two different callers. To test it, add app.b.vars.']
    : [];
}

/** The notes that `gapLines` leaves out or shortens, for `--verbose` and the details of the page. */
export function gapDetails(report: AppReport): readonly string[] {
  const gaps = gapLines(report);
  return [
    ...report.notCovered.filter((line) => !gaps.includes(line)),
    ...report.background.map(
      (request) =>
        `${shortRequest(request)} appears to be sent by a timer, so no fault was injected at it.`,
    ),
  ];
}
