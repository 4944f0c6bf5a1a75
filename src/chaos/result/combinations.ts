/** The outcome of each combination of operations in a test. */
import { mergedPairs, pairName, type PairReport } from '../model/operation-pairs.ts';
import type { PartProgress } from '../model/test-progress.ts';
import { partsOf, trialsOf, type TestFacts } from './test-facts.ts';
import { gapsOfPart } from './test-problems.ts';
import { failures, isAcceptable, preventsPass } from './trial.ts';

/**
 * The engine reports the combinations that had no conflict or ended early. The trials decide the outcome of the
 * others.
 */
export function judgeCombinations(test: TestFacts): readonly PairReport[] | undefined {
  const parts = partsOf(test);
  return test.operations?.flatMap((pair) => {
    const part = parts.find(({ combination }) => combination === pairName(pair));
    return part === undefined
      ? pair
      : mergedPairs([pair, { ...pair, outcome: outcomeOf(test, part) }]);
  });
}

function outcomeOf(test: TestFacts, part: PartProgress): PairReport['outcome'] {
  const trials = trialsOf(part, test.trials);
  if (failures([...trials, ...trialsOf(part, test.confirmations)]).length > 0) return 'violated';
  if (trials.some(preventsPass) || gapsOfPart(test, part).length > 0) return 'inconclusive';
  return trials.some(isAcceptable) ? 'passed' : 'not-run';
}
