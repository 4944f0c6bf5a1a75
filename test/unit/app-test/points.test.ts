import { expect, test } from 'vitest';
import { pointOf, Trace, type Exchange } from '../../../src/app-test/traffic/trace.ts';
import { pointsOf } from '../../../src/app-test/baseline/points.ts';
import { selectPoints } from '../../../src/app-test/strategies/points.ts';

type Request = string | readonly [text: string, changes: Partial<Exchange>];

/** Requests are sent under the lock unless their changes set `occurrence` to 0. */
function run(...requests: readonly Request[]) {
  const trace = new Trace();
  for (const request of requests) {
    const [text, changes = {}] = typeof request === 'string' ? [request] : request;
    const effect = text.startsWith('GET') ? 'read' : 'write';
    Object.assign(trace.add('A', 'lock', { text, effect }, changes.occurrence !== 0), changes);
  }
  return trace.exchanges;
}

function select(...runs: (readonly Exchange[])[]) {
  const { points, stable, backgroundReads } = selectPoints(runs.map((one) => one.map(pointOf)));
  const requests = (isStable: boolean) =>
    points.filter((one) => stable.includes(one) === isStable).map(({ request }) => request);
  return {
    stable: requests(true),
    optional: requests(false),
    background: [...backgroundReads.values()],
  };
}

test('a read whose count varies is background traffic, and such a write is an optional point', () => {
  expect(
    select(run('GET flags', 'SET order'), run('GET flags', 'SET beat', 'GET flags', 'SET order')),
  ).toEqual({ stable: ['SET order'], optional: ['SET beat'], background: ['lock GET flags'] });
});

test('a read that happens at most once per run is not sent by a timer', () => {
  expect(select(run('GET flags'), run())).toMatchObject({
    optional: ['GET flags'],
    background: [],
  });
});

test('a write under the lock is required even if its count outside the lock varies', () => {
  const outside = ['SET status', { occurrence: 0 }] as const;
  expect(select(run(outside, 'SET status'), run(outside, outside, 'SET status'))).toEqual({
    stable: ['SET status'],
    optional: [],
    background: [],
  });
});

test('a renewal that had no effect in one run is optional, but a release by the same script is not', () => {
  const [renewal, release] = [{ lockEffect: 'renew' }, { lockEffect: 'release' }] as const;
  expect(select(run('EVAL a'), run(['EVAL a', renewal]))).toMatchObject({ optional: ['EVAL a'] });
  const both = run(['EVAL a', renewal], ['EVAL a', release]);
  expect(select(both, both)).toMatchObject({ stable: ['EVAL a'], optional: ['EVAL a'] });
});

test('a read that is background traffic is no point', () => {
  const slow = run('GET flags', 'GET flags');
  expect(pointsOf([run('GET flags'), slow], new Set()).points).toEqual([]);
});

const loopOf = (rounds: number, ...keys: readonly string[]) =>
  run(...keys.flatMap((key) => Array<string>(rounds).fill(`SET ${key}`)));

test.each([5, 50])('each of the %i rounds of a loop is a point', (rounds) => {
  const { points, notCovered, longLoop } = pointsOf([loopOf(rounds, 'a')], new Set());
  expect([points.length, notCovered, longLoop]).toEqual([rounds, [], undefined]);
});

test('a longer loop is named, and only its first two rounds and its last are points', () => {
  const { points, longLoop } = pointsOf([loopOf(51, 'a')], new Set());
  expect(points.map(({ occurrence }) => occurrence)).toEqual([1, 2, 51]);
  expect(longLoop).toBe('lock server SET a');
});

test('more than three requests that a timer repeats have one note', () => {
  const notesOf = (...keys: readonly string[]) => {
    const loops = loopOf(5, ...keys);
    const recurring = loops.map(({ signature }) => signature);
    return pointsOf([loops], new Set(), recurring).notCovered;
  };
  expect(notesOf('a', 'b', 'c')).toHaveLength(3);
  expect(notesOf('a', 'b', 'c', 'd')).toEqual([
    '4 requests are sent more often than they are tested. For example, lock server SET a occurs as many as 5 times in one run. A fault is not injected at every one.',
  ]);
});

test('a read whose count varies remains a point if the handler is known to send it', () => {
  const runs = [run('GET stock'), run('GET stock', 'GET stock')].map((one) => one.map(pointOf));
  const shared = run('GET stock').map(({ signature }) => signature);
  expect(selectPoints(runs).points).toEqual([]);
  expect(selectPoints(runs, shared).points).toMatchObject([{ request: 'GET stock' }]);
});

test('a trial need not reach the repetitions of a timer, even if every run had as many', () => {
  const requests = run('SET settled', 'SET settled', 'SET settled');
  const shared = requests.map(({ signature }) => signature);
  const { points, stable } = selectPoints([requests.map(pointOf), requests.map(pointOf)], shared);
  expect(points).toHaveLength(3);
  expect(stable).toMatchObject([{ occurrence: 1 }]);
});
