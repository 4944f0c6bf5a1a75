import { expect, it } from 'vitest';
import { compare } from '../bench/bench.ts';
import { toTable } from '../bench/report.ts';

it('prints each target of a benchmark as met, missed or not measured', async () => {
  const peer = { name: 'peer', measure: () => Promise.resolve({ ms: 100 }) };
  const subject = {
    name: 'subject',
    goal: { addedMs: 150, ratio: 2, peakMib: 300 },
    measure: () => Promise.resolve({ ms: 250 }),
  };
  const build = { name: 'build', program: '' };
  const options = { runs: 1, build, against: undefined, tell: () => undefined };
  expect(toTable(await compare('bench', peer, [subject], options), undefined)).toContain(
    '≤ 150 ms more: met, ≤ 2: MISSED, ≤ 300 MiB: not measured',
  );
});
