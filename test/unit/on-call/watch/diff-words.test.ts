import { expect, test } from 'vitest';
import { comparePolls } from '../../../../src/on-call/watch/changes.ts';
import { diffSentence, isReportedInDiff } from '../../../../src/on-call/watch/diff-words.ts';
import { nothingSeen } from '../../../../src/on-call/watch/observation.ts';
import { lockOf, inspect, type LockFacts } from '../../../helpers/looks.ts';

/** Returns the diff messages for two states of a lock, one hour apart. */
function told(from: LockFacts, to: LockFacts): readonly string[] {
  const { memory } = comparePolls(nothingSeen, inspect(0, [lockOf(from)]));
  const { changes } = comparePolls(memory, inspect(3_600_000, [lockOf(to)]));
  return changes.flatMap((one) =>
    one.kind !== 'gap' && isReportedInDiff(one) ? [diffSentence(one)] : [],
  );
}

test('a handover shows the old and new owner and fence', () => {
  const [from, to] = [
    { owners: ['pod-1'], fence: 12n },
    { owners: ['pod-2'], fence: 13n },
  ];
  expect(told(from, to)).toEqual(['pod-1 fence 12 → pod-2 fence 13']);
  expect(told(from, { owners: ['pod-1'], fence: 13n })).toEqual([
    'pod-1 fence 12 → pod-1 fence 13 (new grant to the same owner)',
  ]);
  expect(told(from, { owners: [] })).toContain('pod-1 fence 12 → (none)');
});

test('a renewal between two captures is not reported', () => {
  expect(told({ ttlMs: 5_000 }, { ttlMs: 29_000 })).toEqual([]);
});
