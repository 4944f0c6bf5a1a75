/** A column that repeats an ignored token makes a trial inconclusive. One that counts the work twice does not. */
import { describe, expect, it } from 'vitest';
import { tester } from './serial-tester.ts';

const tablesWith = (attempt: number, output: string, stored = attempt) => ({
  runs: [{ id: 7, attempt, output }],
  events: [{ kind: 'done', attempt: stored }],
});
const program = (count: number) => ({
  tables:
    count === 0
      ? { runs: [{ id: 7, attempt: 0, output: '' }], events: [] }
      : tablesWith(1, 'report of attempt 1'),
});
const works = { writes: ['runs.attempt', 'runs.output', 'events'] };
const onlyClaims = { writes: ['runs.attempt'] };

describe('a copy of a token', () => {
  const { judge } = tester(program, works, { ignore: ['runs.attempt'] });

  it('is inconclusive, and the hint has the line that lets the trial pass', () => {
    const tables = tablesWith(2, 'report of attempt 2');
    const { outcome, problem } = judge(tables, onlyClaims, works);
    expect(outcome).toBe('inconclusive');
    expect(problem?.hint).toContain('ignore: [runs.output, events.attempt]');

    const ignore = ['runs.attempt', 'runs.output', 'events.attempt'];
    expect(tester(program, works, { ignore }).outcome(tables, onlyClaims, works)).toBe('passed');
  });

  it('does not explain a value that both instances wrote', () => {
    expect(judge(tablesWith(2, 'report of attempt 2'), works, works).outcome).toBe('violated');
  });

  it('does not explain another number', () => {
    const tables = tablesWith(2, 'report of attempt 2', 3);
    expect(judge(tables, onlyClaims, works).outcome).toBe('violated');
  });

  it('does not explain an extra row', () => {
    const tables = tablesWith(2, 'report of attempt 2');
    tables.events.push({ kind: 'done', attempt: 2 });
    expect(judge(tables, onlyClaims, works).outcome).toBe('violated');
  });
});
