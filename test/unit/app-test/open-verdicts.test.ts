/** Differences and violations that must not end in a pass. */
import { randomUUID } from 'node:crypto';
import { CellEncoder } from '../../../src/app-test/record/cells.ts';
import { Variation } from '../../../src/app-test/verdict/variation.ts';
import { expect, it } from 'vitest';
import type { FinishedTrial } from '../../../src/app-test/strategies/strategy.ts';
import { afterMoreVariation, afterRepeat } from '../../../src/app-test/sweep/repeats.ts';
import { maskedWorkProblem } from '../../../src/app-test/verdict/masked-work.ts';
import { Reference } from '../../../src/app-test/verdict/reference.ts';
import { tester, type Program } from './serial-tester.ts';
import { partial } from '../../helpers/partial.ts';

const hintOf = (reference: Reference) => maskedWorkProblem(reference, ['overlap'])?.hint;

it.each([10, -10])('cannot check a balance that changes by %i or twice that', (amount) => {
  const program: Program = (count, firstId) => ({
    tables: { account: [{ id: 1, balance: count * amount * (firstId === 1 ? 1 : 2) }] },
  });
  const usual = { writes: ['account.balance'] };
  // The first letter of a digest must not be read as the kind of a value.
  for (let keyByte = 0; keyByte < 64; keyByte += 1) {
    const { reference } = tester(program, usual, { keyByte });
    expect(hintOf(reference)).toContain('ignore: [account.balance]');
  }
  expect(hintOf(tester(program, usual, { ignore: ['account.balance'] }).reference)).toBeUndefined();
});

it('accepts a duration in a new row, and the ID of that row in another', () => {
  const program: Program = (count, id) => ({
    tables: { log: count ? [{ id, ms: id % 100 }] : [], account: [{ id: 1, last: count && id }] },
  });
  expect(hintOf(tester(program, { writes: ['log', 'account'] }).reference)).toBeUndefined();
});

it.each([false, true])(
  'cannot check a table whose number of rows varies (recurs: %s)',
  (recurs) => {
    const program: Program = (count, firstId) => ({
      tables: {
        mail: Array.from({ length: count * (firstId === 1 ? 1 : 2) }, () => ({ to: 'a' })),
      },
    });
    const { baseline } = tester(program, { writes: ['mail'] }).reference;
    for (const { advanced, operations } of baseline.runs)
      for (const write of Object.values(operations).flatMap(({ writes }) => writes))
        Object.assign(write, { recurs, count: advanced ? 2 : 1 });
    expect(hintOf(new Reference(baseline))).toContain('ignore: [mail]');
  },
);

it('compares a binary value as a whole', () => {
  const cache = (tail: string) => ({ cache: [{ value: `\\x80\\x04${tail}` }] });
  const outcome = (tailOf: (id: number) => string) =>
    tester((count, id) => ({ tables: count ? cache(tailOf(id)) : {} }), {
      writes: ['cache'],
    }).outcome(cache('a;b (7'));
  expect([outcome((id) => `x${id}`), outcome(() => 'x')]).toEqual(['passed', 'violated']);
});

it.each([
  [{}, {}, 'not-repeated'],
  [{ skippedWait: true }, {}, 'not-repeated'],
  [{ skippedWait: true }, { foundLateWork: true }, undefined],
  [{ keptState: true }, {}, undefined],
])('after a violation with %j and a pass with %j, the problem is %s', (first, second, code) => {
  const trial = (facts: object, violations: object[]) =>
    partial<FinishedTrial>({ ...facts, report: { violations } });
  const { report } = afterRepeat(trial(first, [{ invariant: 'serial' }]), trial(second, []));
  expect(report.problem?.code).toBe(code);
});

it.each([
  [['serial'], undefined],
  [['serial', 'sql'], 'not-repeated'],
])('after violations of %j, newly found variation and a pass, the problem is %s', (kinds, code) => {
  const trial = (violations: object[]) => partial<FinishedTrial>({ report: { violations } });
  const first = trial(kinds.map((kind) => ({ kind, invariant: `rule-${kind}` })));
  const { report } = afterMoreVariation(first, trial([]));
  expect(report.problem?.code).toBe(code);
  expect(report.warnings).toEqual([expect.stringContaining('rule-serial was violated once')]);
});

it('takes no further ID in a column that varies for more variation', () => {
  const run = (id: string) => {
    const added = [{ id: new CellEncoder(Buffer.alloc(16)).encode(id) }];
    const table = { channel: 'db', name: 'orders', added, removed: [] };
    return { fromEpochMs: 0, toEpochMs: 1, tables: new Map([['orders', table]]) };
  };
  const first = run(randomUUID());
  const variation = new Variation();
  variation.learn(run(randomUUID()), first);
  const { size } = variation;
  variation.learn(run(randomUUID()), first);
  expect([size > 0, variation.size]).toEqual([true, size]);
});
