import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { judgeTimed } from '../../../../src/scenario-run/invariants/judge.ts';
import { parseHistory } from '../../../../src/locks/history/format/parse-history.ts';
import { defaultInvariants } from '../../../../src/scenario-run/invariants/registry.ts';

describe('an overrunning job that frees the lock of its successor', () => {
  const file = new URL('../../../fixtures/histories/overrunning-job.jsonl', import.meta.url);
  const parsed = parseHistory(readFileSync(file, 'utf8'), 'overrunning-job.jsonl');
  const results = judgeTimed(parsed, defaultInvariants());
  const of = (name: string) => results.find(({ invariant }) => invariant === name);

  test('reports the foreign release with a witness from Y, X and Z', () => {
    expect(of('no-foreign-release')).toMatchObject({
      verdict: 'violated',
      witness: [3, 5, 7],
      note: "X's release while Y held the lock was accepted, and the lock was granted to Z before Y's ended",
    });
  });

  test('mutual exclusion is violated by Y and Z from the second grant to the end of the lease of Y', () => {
    expect(of('mutual-exclusion:service')).toMatchObject({
      verdict: 'violated',
      witness: [3, 7],
      note: 'Y and Z were granted the lock at the same time, from 12100.0 ms to 20050.0 ms',
    });
  });

  test('the batch was sent twice', () => {
    expect(of('effect-at-most-once')).toMatchObject({ verdict: 'violated', witness: [9, 11] });
  });

  test('reports how long X outlived its lease without starting work', () => {
    expect(of('no-work-after-known-loss')).toMatchObject({
      verdict: 'not-exercised',
      note: 'no write was started or committed after a lease ended; X kept working for 2000 ms after its lease expired: 50 ms without a lease, then 1950 ms concurrently with Y',
    });
  });

  test('nothing else is violated, and nothing is inconclusive', () => {
    const violated = results.filter(({ verdict }) => verdict === 'violated');
    expect(violated.map(({ invariant }) => invariant).sort()).toEqual([
      'effect-at-most-once',
      'mutual-exclusion:service',
      'no-foreign-release',
    ]);
    expect(results.filter(({ verdict }) => verdict === 'inconclusive')).toEqual([]);
  });

  test('notes that events were numbered by time', () => {
    expect(parsed.notes).toEqual([
      'the events have no "seq" field, so they were ordered by their time on the header\'s clock',
    ]);
  });
});
