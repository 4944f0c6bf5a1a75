/** The matrix of the operations of a test. */
import { amount } from '../../base/domain/amount.ts';
import type { AppReport } from '../../chaos/model/app-report.ts';
import {
  isOfSecondCaller,
  operationName,
  type OperationPair,
  type PairReport,
} from '../../chaos/model/operation-pairs.ts';
import { table, type Table, type TextSpan, type TonedText } from '../../base/reports/model.ts';

const cells: Readonly<Record<PairReport['outcome'], TonedText>> = {
  violated: { text: 'VIOLATED', tone: 'bad' },
  inconclusive: { text: 'inconclusive', tone: 'warn' },
  passed: { text: 'passed', tone: 'good' },
  'not-run': { text: 'not run', tone: 'faint' },
  'no-conflict': { text: '-', tone: 'faint' },
};

/** With more, the columns have the numbers of the rows. */
const maxNamedColumns = 4;

export const matrixLegend =
  'A performs the operation of the row, and B that of the column. "-": no conflict.';

export interface OperationMatrix {
  readonly title: string;
  readonly table: Table<TextSpan> | undefined;
}

/** One for each combination of callers. */
export function operationMatrices({ operations = [] }: AppReport): readonly OperationMatrix[] {
  const names = [...new Set(operations.flatMap(({ A, B }) => [A, B].map(operationName)))];
  const isNumbered = names.length > maxNamedColumns;
  const hasSecond = operations.some(({ B }) => isOfSecondCaller(B));
  return [...new Set(operations.map(callersText))].map((callers) => {
    const cellOf = (a: string, b: string): TextSpan => {
      const pair = operations.find(
        (one) =>
          callersText(one) === callers && operationName(one.A) === a && operationName(one.B) === b,
      );
      return pair ? cells[pair.outcome] : { text: 'as above', tone: 'faint' };
    };
    const heads = names.map((name, index) => (isNumbered ? String(index + 1) : name));
    const rows = names.map((a, index) => [
      { text: isNumbered ? `${index + 1} ${a}` : a },
      ...names.map((b) => cellOf(a, b)),
    ]);
    return {
      title: hasSecond ? `Operations, ${callers}` : 'Operations',
      table: table(['', ...heads], rows),
    };
  });
}

function callersText({ A, B }: OperationPair): string {
  if (!isOfSecondCaller(A)) return isOfSecondCaller(B) ? 'two callers' : 'one caller twice';
  return isOfSecondCaller(B) ? 'the second caller twice' : 'two callers, the second as A';
}

/** Such as `A performs buy, and B performs cancel as the second caller.` */
export function pairSentence({ A, B }: OperationPair): string {
  const textOf = (label: string): string =>
    `${operationName(label)}${isOfSecondCaller(label) ? ' as the second caller' : ''}`;
  return `A performs ${textOf(A)}, and B performs ${textOf(B)}.`;
}

export function operationsSummary({ operations = [] }: AppReport): readonly string[] {
  const raced = operations.filter(
    ({ outcome }) => outcome !== 'no-conflict' && outcome !== 'not-run',
  );
  return raced.length === 0 ? [] : [`${amount(raced.length, 'combination')} of operations`];
}
