/** What held, what broke, in which order, and what to do next: the end of a long report, and the top of its page. */
import { amount, listOf } from '../../domain/amount.ts';
import { groupBy } from '../../domain/group-by.ts';
import type { CellReport, RunReport } from '../../domain/run/run-report.ts';
import { invariantSentences } from '../invariant-table.ts';
import type { TonedText } from '../model.ts';
import { withoutReplays } from './fault-rows.ts';
import { openingCell } from './first-violation.ts';
import { situationGroups, situationResults, withoutSituations } from './situations.ts';
import { cellOrder } from './timeline.ts';
import { expectedViolationAdvice, unexpected } from './words.ts';

const maxNames = 3;

export function resultSentences(whole: RunReport): readonly TonedText[] {
  const report = withoutReplays(whole);
  const ofStatements = [...situationGroups(report)].flatMap(([heading, cells]) =>
    invariantSentences(situationResults(cells, whole).filter(({ isDeclared }) => isDeclared)).map(
      ({ text, tone }) => ({ text: `In ${heading}, ${text}`, tone }),
    ),
  );
  const columns = groupBy(withoutSituations(report).cells, ({ column }) => column);
  return [...ofStatements, ...[...columns].map(([column, cells]) => columnSentence(column, cells))];
}

/** Such as `On redis: violated as expected in replica-lost: takeover; 2 other invariants held`. */
function columnSentence(column: string, cells: readonly CellReport[]): TonedText {
  const all = cells.flatMap(({ scenario, main }) =>
    (main?.invariants ?? []).flatMap((one) => (one.reportOnly ? [] : { ...one, scenario })),
  );
  const violated = all.filter(({ verdict }) => verdict === 'violated');
  const byWord = groupBy(violated, ({ expected }) =>
    expected === 'violated' ? 'violated as expected' : 'VIOLATED',
  );
  const broken = [...byWord].map(([word, same]) => {
    const scenarios = same.map(({ scenario }) => scenario);
    const invariants = same.map(({ invariant }) => invariant);
    return `${word} in ${namesOr('scenario', scenarios)}: ${namesOr('invariant', invariants)}`;
  });
  const held = [...groupBy(all, ({ invariant }) => invariant)].filter(
    ([, same]) =>
      same.some(({ verdict }) => verdict === 'held') && !same.some((one) => violated.includes(one)),
  );
  const open = cells.filter(({ outcome }) => outcome !== 'passed' && outcome !== 'failed');
  const parts = [
    ...broken,
    `${amount(held.length, broken.length > 0 ? 'other invariant' : 'invariant')} held`,
    ...(open.length > 0 ? [`no verdict for ${amount(open.length, 'scenario')}`] : []),
  ];
  const isGood = broken.length === 0 && cells.every(({ outcome }) => outcome === 'passed');
  const tone = byWord.has('VIOLATED') ? 'bad' : isGood ? 'good' : 'warn';
  return { text: `On ${column}: ${parts.join('; ')}`, tone };
}

function namesOr(noun: string, names: readonly string[]): string {
  const distinct = [...new Set(names)];
  return distinct.length > maxNames ? amount(distinct.length, noun) : listOf(distinct);
}

export function orderOfViolation(whole: RunReport): readonly TonedText[] {
  const cell = openingCell(whole);
  const text = cell && cellOrder(cell);
  return text === undefined ? [] : [{ text, tone: 'faint' }];
}

export function nextStep(whole: RunReport): readonly TonedText[] {
  const cell = openingCell(whole);
  if (cell === undefined) return [];
  const isExpected = unexpected(cell).length === 0;
  const advice = cell.main?.advice ?? (isExpected ? expectedViolationAdvice : undefined);
  return advice === undefined ? [] : [{ text: `Next: ${advice}`, tone: 'warn' }];
}
