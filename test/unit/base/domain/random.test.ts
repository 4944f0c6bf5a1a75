import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../../src/base/domain/random.ts';

const take = (count: number, next: () => number) => Array.from({ length: count }, next);

describe('seeded random numbers', () => {
  test('are the same for a seed on every platform and version', () => {
    expect(take(3, seededRandom('root', 'step', 'jitter'))).toEqual(
      take(3, seededRandom('root', 'step', 'jitter')),
    );
    expect(seededRandom('root', 'step', 'jitter')().toFixed(9)).toBe('0.236084720');
  });

  test('depend on every seed part and on the boundaries between parts', () => {
    const names = [['ab', 'c'], ['a', 'bc'], ['abc'], ['a', 'b', 'c'], ['ab', 'd']];
    const firsts = names.map((name) => seededRandom(...name)());
    expect(new Set(firsts).size).toBe(names.length);
  });

  test('are roughly uniform in [0, 1)', () => {
    const draws = take(20_000, seededRandom('even'));
    expect(Math.min(...draws)).toBeGreaterThanOrEqual(0);
    expect(Math.max(...draws)).toBeLessThan(1);
    const tenths = Array.from({ length: 10 }, () => 0);
    for (const draw of draws)
      tenths[Math.floor(draw * 10)] = (tenths[Math.floor(draw * 10)] ?? 0) + 1;
    for (const count of tenths) expect(Math.abs(count - 2000)).toBeLessThan(200);
  });
});
