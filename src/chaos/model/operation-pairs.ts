/** The pairs of operations in an application test, and their results. */

/** The operations of A and B. `b.NAME` is that operation, performed by the second caller. */
export interface OperationPair {
  readonly A: string;
  readonly B: string;
}

/** From the best to the worst. `not-run`: the test ended first, only listed, or had no fault for it. */
const pairOutcomes = ['not-run', 'no-conflict', 'passed', 'inconclusive', 'violated'] as const;

export interface PairReport extends OperationPair {
  readonly outcome: (typeof pairOutcomes)[number];
  /** The tables and keys that one of the two changes or locks, and the other uses. */
  readonly conflicts: readonly string[];
}

const secondCaller = 'b.';

export function operationLabel(operation: string, isSecondCaller: boolean): string {
  return isSecondCaller ? secondCaller + operation : operation;
}

export function isOfSecondCaller(label: string): boolean {
  return label.startsWith(secondCaller);
}

export function operationName(label: string): string {
  return isOfSecondCaller(label) ? label.slice(secondCaller.length) : label;
}

export function pairName({ A, B }: OperationPair): string {
  return `${A}/${B}`;
}

/** Equal for pairs that differ only in their roles, and so share their bugs. */
export function raceOf({ A, B }: OperationPair): string {
  return [...[A, B].map(operationName).sort(), isOfSecondCaller(A) === isOfSecondCaller(B)].join();
}

/** The worst result of each pair. */
export function mergedPairs(pairs: readonly PairReport[]): readonly PairReport[] {
  const rank = (one: PairReport | undefined): number =>
    one ? pairOutcomes.indexOf(one.outcome) : -1;
  const worst = new Map<string, PairReport>();
  for (const pair of pairs)
    if (rank(pair) > rank(worst.get(pairName(pair)))) worst.set(pairName(pair), pair);
  return [...worst.values()];
}
