/** The sentences below the table of `run core`, with the most important first. */
import { caseVerdicts } from '../../chaos/result/of-run.ts';
import { isContrary } from '../../chaos/result/outcome.ts';
import type { CellReport, NotApplicable } from '../../chaos/model/run-report.ts';
import type { TonedText } from '../../base/reports/model.ts';
import { violationsOf } from './first-violation.ts';
import { orderLine } from './timeline.ts';
import { omissionWord, unexpected } from './words.ts';
import { isShown } from './work-results.ts';

/** @param shown by finding, the name of the note above that has it. It adds its own. */
export function situationNotes(
  title: string,
  cells: readonly CellReport[],
  omission: NotApplicable | undefined,
  shown: Map<string, string>,
): readonly TonedText[] {
  const name = title.replace(/^./, (letter) => letter.toUpperCase());
  if (omission !== undefined) {
    const tone = omission.lacksPermission ? 'warn' : 'faint';
    return [{ text: `${name} is ${omissionWord(omission)}: ${omission.reason}.`, tone }];
  }
  const risks = cells.map((cell) => riskNotes(title, cell)).find((notes) => notes.length > 0);
  return [...problemNotes(() => name, cells, shown), ...(risks ?? [])];
}

/** Statements that fail by themselves fail in every situation, so no fault is to blame. */
export function faultlessNotes(cells: readonly CellReport[]): readonly TonedText[] {
  const isBroken = cells.some(
    ({ situation, outcome }) => situation && situation.fault === undefined && outcome === 'failed',
  );
  const text = 'These statements violate an invariant even without a fault. Fix that first.';
  return isBroken ? [{ text, tone: 'bad' }] : [];
}

/** For the other faults of a file, or the test of tokens from the database. */
export function otherNotes(
  cells: readonly CellReport[],
  shown: Map<string, string>,
): readonly TonedText[] {
  const nameOf = ({ situation, scenario }: CellReport): string => {
    if (situation === undefined) return scenario;
    return situation.fault === undefined ? 'Without a fault' : `Under ${situation.fault}`;
  };
  return problemNotes(nameOf, cells, shown);
}

/** Empty if every cell passed. */
function problemNotes(
  nameOf: (cell: CellReport) => string,
  cells: readonly CellReport[],
  shown: Map<string, string>,
): readonly TonedText[] {
  // The cell for all orders has the violation that was confirmed.
  const sorted = cells.toSorted((a, b) => Number(!a.orders) - Number(!b.orders));
  const failed = sorted.find(({ outcome }) => outcome === 'failed');
  if (failed !== undefined) {
    const found = finding(failed);
    // A repetition would take the room that the first order needs.
    const earlier = shown.get(found);
    if (earlier !== undefined)
      return [{ text: `${nameOf(failed)}: the same as for "${earlier}".`, tone: 'bad' }];
    shown.set(found, nameOf(failed));
    return [{ text: `${nameOf(failed)}: ${found}.`, tone: 'bad' }, ...orderLine(failed)];
  }
  const open = sorted.find(({ outcome }) => outcome !== 'passed');
  if (open === undefined) return [];
  const undecided = unexpected(open).map(({ invariant, note }) => `${invariant}: ${note}`);
  const [problem = 'evidence is missing'] = [...open.problems, ...undecided];
  return [{ text: `${nameOf(open)} (${open.outcome}): ${problem}`, tone: 'warn' }];
}

function finding(cell: CellReport): string {
  const contrary = cell.main && caseVerdicts(cell.main).find(isContrary)?.invariant;
  const first = unexpected(cell).find(({ invariant }) => invariant === contrary);
  return first?.verdict === 'violated'
    ? `${first.invariant} was violated: ${first.note}`
    : `${first?.invariant ?? 'an invariant'} held, but a violation was expected`;
}

/** A violation that does not fail the run is still a risk for the user's data. */
function riskNotes(title: string, cell: CellReport): readonly TonedText[] {
  const reasons = violationsOf(cell)
    .filter(({ expected }) => expected === 'violated')
    .map(({ because, note }) => because ?? note);
  const reported = (cell.main?.invariants ?? []).filter(
    (one) => one.reportOnly && one.verdict === 'violated' && isShown(one),
  );
  const texts = [
    ...(reasons.length === 0 ? [] : [`* Expected after ${title}: ${reasons.join('; ')}.`]),
    ...reported.map(({ invariant, note }) => `* ${invariant} is only reported: ${note}.`),
  ];
  return texts.map((text) => ({ text, tone: 'warn' }));
}
