import fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  KnownOrders,
  nextWorker,
  ReadyLog,
} from '../../../../src/scenario-run/work/known-orders.ts';

interface Played {
  readonly taken: string;
}

/** Whether a worker is blocked or rejected after these turns. */
type IsStopped = (worker: string, taken: string) => boolean;

function play(turns: string, isStopped: IsStopped): readonly [Played, ReadyLog] {
  const log = new ReadyLog();
  let [taken, left] = ['', turns];
  for (;;) {
    const ready = ['A', 'B', 'C']
      .filter((worker) => left.includes(worker) && !isStopped(worker, taken))
      .join('');
    log.note(taken.length, ready);
    const worker = nextWorker(left, ready);
    if (worker === undefined) return [{ taken }, log];
    left = left.replace(worker, '');
    taken += worker;
  }
}

test('an order is known exactly if an earlier one took the same turns', () => {
  const order = fc.shuffledSubarray(['A', 'A', 'A', 'B', 'B', 'B', 'C'], { minLength: 7 });
  const stops = fc.func(fc.constantFrom(true, false, false, false));
  fc.assert(
    fc.property(fc.array(order, { minLength: 30, maxLength: 60 }), stops, (orders, isStopped) => {
      const known = new KnownOrders<Played>();
      const byTaken = new Map<string, Played>();
      for (const turns of orders.map((workers) => workers.join(''))) {
        const [result, log] = play(turns, isStopped);
        expect(known.find(turns)).toBe(byTaken.get(result.taken));
        if (!byTaken.has(result.taken)) byTaken.set(result.taken, result);
        known.add(result, log);
        expect(known.find(turns)).toBe(byTaken.get(result.taken));
      }
    }),
  );
});

test('an order that ends where an earlier one went on does not replace it', () => {
  const known = new KnownOrders<Played>();
  const [complete, log] = play('AABB', () => false);
  known.add(complete, log);
  known.add(...play('AABB', (worker, taken) => worker === 'B' && taken === 'AAB'));
  expect(known.find('AABB')).toBe(complete);
});

test('the log of an order gives the workers that were ready before each turn', () => {
  const [, log] = play('A'.repeat(50) + 'B'.repeat(50), () => false);
  expect([0, 49, 50, 99, 100].map((turn) => log.at(turn))).toEqual(['AB', 'AB', 'B', 'B', '']);
});
