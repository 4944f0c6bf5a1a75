import { expect, it } from 'vitest';
import { chainLines } from '../../../src/on-call/reports/chain.ts';
import { WaitGraph } from '../../../src/systems/sql/backend/wait-graph.ts';

/** @param edges the blockers of each waiter */
function graphOf(edges: Record<string, string[]>) {
  const waits = Object.entries(edges).map(
    ([sessionId, blockers]) =>
      [sessionId, { sessionId, blockers, awaited: 'a row', waitedMs: 0 }] as const,
  );
  return new WaitGraph({ sessions: new Map(), waits: new Map(waits) });
}

const outline = (graph: WaitGraph) =>
  graph.roots().map((root) =>
    graph
      .tree(root)
      .map(({ session, depth }) => `${depth}${session}`)
      .join(' '),
  );

it.each([
  ['a queue', { b: ['a'], c: ['b', 'a'], d: ['c', 'b', 'a'] }, ['0a 1b 1c 1d']],
  ['two holders', { c: ['a', 'b'], d: ['c'] }, ['0a 1c 2d', '0b 1c 2d']],
  ['a cycle with a tail', { d: ['c'], c: ['a'], a: ['b'], b: ['a'] }, ['0b 1a 2c 3d']],
  ['a waiter whose blocker is unknown', { a: [], b: ['a'] }, ['0a 1b']],
])('finds the roots of %s', (_, edges, trees) => {
  expect(outline(graphOf(edges))).toEqual(trees);
});

it('follows a holder, and not the queue, to the root', () => {
  const path = graphOf({ b: ['a'], c: ['b', 'a'] }).pathTo('c');
  expect(path.map(({ session }) => session)).toEqual(['a', 'c']);
});

it('shortens a long queue, but keeps a session that blocks others', () => {
  const queue = Object.fromEntries(Array.from({ length: 200 }, (_, n) => [`w${n}`, ['root']]));
  const lines = chainLines(graphOf({ ...queue, last: ['w199'] }).tree('root'));
  expect(lines.map((line) => /session (\w+)|\d+ more/.exec(line)?.[0])).toEqual([
    ...['root', 'w0', 'w1', 'w2', 'w199', 'last'].map((id) => `session ${id}`),
    '196 more',
  ]);
});
