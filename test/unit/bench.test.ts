import { expect, test } from 'vitest';
import { compare, type Build, type Contestant } from '../bench/bench.ts';
import { toTable } from '../bench/report.ts';

const build: Build = { name: 'new', program: 'new.js' };
const against: Build = { name: 'old', program: 'old.js' };
const options = { runs: 4, build, against, tell: () => undefined };
const peer: Contestant = { name: 'peer', measure: () => Promise.reject(new Error('the peer ran')) };

/** A subject that takes these times on each build, as wall and CPU time. The new build uses half the CPU. */
function subjectWith(times: Readonly<Record<string, number[]>>, order: string[] = []): Contestant {
  return {
    name: 'ls',
    measure({ name }) {
      order.push(name);
      const ms = times[name]?.shift() ?? NaN;
      return Promise.resolve({ ms, cpuMs: name === 'new' ? ms / 2 : ms });
    },
  };
}

test('--against warms up, swaps the order in each round, and reports both builds', async () => {
  const order: string[] = [];
  const times = { new: [100, 240, 560, 1600], old: [9000, 100, 200, 400, 800] };
  const rows = await compare('redis', peer, [subjectWith(times, order)], options);
  expect(order.join(' ')).toBe('old new old old new new old old new');
  expect(toTable(rows, against).split('\n')[1]?.split(/ {2,}/)).toEqual([
    ...['redis', 'ls'],
    ...['400 ms', '300 ms', '1.30', '1.00–2.00'],
    ...['200 ms', '300 ms', '0.65', '0.50–1.00'],
  ]);
});

test('--against leaves out a subject that would measure the same code twice', async () => {
  const subject: Contestant = { ...subjectWith({}), ignoresBuild: true };
  expect(await compare('proxies', peer, [subject], options)).toEqual([]);
});
