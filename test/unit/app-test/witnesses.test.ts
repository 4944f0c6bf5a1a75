/** Runs random programs on a model of a database. A schedule that is skipped must end as the one that ran. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Footprint } from '../../../src/app-test/traffic/footprints.ts';
import {
  Interleaving,
  type InterleavedRequest,
} from '../../../src/app-test/traffic/interleaving.ts';
import { readResults } from '../../../src/app-test/traffic/read-results.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { ReadDigest } from '../../../src/systems/sql/statements/read-digest.ts';

/** `check` reads, and skips the next step if it gets a 1. Rows 0 and 1 are in one table. */
interface Step {
  readonly verb: 'read' | 'check' | 'write' | 'lock' | 'unlock';
  readonly row: number;
}

const program = fc
  .tuple(
    fc.array(fc.record({ verb: fc.constantFrom('read', 'check', 'write'), row: fc.nat(2) }), {
      minLength: 2,
      maxLength: 6,
    }),
    fc.nat(8),
    fc.nat(4),
  )
  .map(([steps, from, length]): Step[] =>
    from > steps.length
      ? steps
      : (steps as Step[])
          .toSpliced(from + length, 0, { verb: 'unlock', row: 4 })
          .toSpliced(from, 0, { verb: 'lock', row: 4 }),
  );

function instance(steps: readonly Step[], rows: number[]) {
  const sent: InterleavedRequest[] = [];
  let [at, last] = [0, 0];
  const isBlocked = () => steps[at]?.verb === 'lock' && rows[4] === 1;
  const send = ({ verb, row }: Step) => {
    const reads = verb === 'read' || verb === 'check';
    if (reads) last = rows[row] ?? 0;
    else rows[row] = verb === 'write' ? (last = 1 - last) : Number(verb === 'lock');
    const footprint: Footprint = new Map([[`table ${row >> 1}`, reads ? 'read' : 'publish']]);
    const result = reads ? String(last) : undefined;
    sent.push({ id: String(at), footprint, result, arrivedMs: 2 * at + 1, repliedMs: 2 * at + 2 });
    at += verb === 'check' && last === 1 && steps[at + 1]?.row !== 4 ? 2 : 1;
  };
  const runTo = (point?: string) => {
    for (let step = steps[at]; step && String(at) !== point && !isBlocked(); step = steps[at])
      send(step);
    const waits = String(at) !== point && isBlocked();
    return { count: sent.length + Number(waits), waits };
  };
  return { sent, runTo };
}

function trial(programs: readonly [Step[], Step[]], point?: string, pair?: string) {
  const rows = [0, 0, 0, 0, 0];
  const [a, b] = [instance(programs[0], rows), instance(programs[1], rows)];
  const [first, second, third] = [a.runTo(point), b.runTo(pair), a.runTo()];
  b.runTo();
  a.runTo();
  const switches = {
    a: first.count,
    b: second.count,
    blocked: third.waits ? third.count : undefined,
  };
  return {
    ...{ point: point ?? '', pair },
    points: a.sent.map(({ id }) => id),
    pairs: b.sent.slice(0, second.count).map(({ id }) => id),
    interleaving: new Interleaving(a.sent, b.sent, switches),
    ending: [rows, ...[a, b].map(({ sent }) => sent.map(({ id, result }) => [id, result]))].join(
      ' | ',
    ),
  };
}

it('skips only pairs that end as the trial that stands for them', () => {
  let byWitness = 0;
  const check = (programs: readonly [Step[], Step[]]) => {
    const singles = trial(programs).points.map((point) => trial(programs, point));
    const pairs = singles.flatMap(({ point, pairs: points, interleaving: witness }) =>
      points.map((pair) => ({ ...trial(programs, point, pair), witness })),
    );
    for (const { interleaving, ending } of [...singles, ...pairs]) {
      const skipped = pairs.filter((one) =>
        interleaving.coverageAt(one.point, one.witness)(one.pair),
      );
      byWitness += skipped.filter((one) => !interleaving.coverageAt(one.point)(one.pair)).length;
      expect(skipped.map((one) => one.ending).filter((one) => one !== ending)).toEqual([]);
    }
  };
  fc.assert(fc.property(fc.tuple(program, program), check), { numRuns: 200 });
  expect(byWitness).toBeGreaterThan(0);
});

/** A commits 15 and 35 ms into a run, and B at 55 ms. A then reads a time. */
function resultOfTime(fromMs: number, writtenMs: number, digits = 3) {
  const time = new Date(performance.timeOrigin + writtenMs).toISOString().slice(0, 20 + digits);
  const read = { text: 'SELECT at', effect: 'read', statements: ['SELECT at'] } as const;
  const content = ReadDigest.of(read)
    ?.add(Buffer.from(`'${time}'`))
    .content();
  const exchange = (name: 'A' | 'B', atMs: number, effect: 'read' | 'write') => ({
    ...new Trace().add(name, 'db', { ...read, effect }, false),
    arrivedMs: fromMs + atMs,
    repliedMs: fromMs + atMs + 5,
    reply: { text: '1 row', status: 'accepted', content } as const,
  });
  const last = exchange('A', 70, 'read');
  const a = [exchange('A', 10, 'write'), exchange('A', 30, 'write'), last];
  return readResults([a, [exchange('B', 50, 'write')]], fromMs).get(last);
}

it('takes two times for equal only if the same commit wrote them, or they are the same', () => {
  expect(resultOfTime(1000, 1005)).toBe(resultOfTime(5000, 5012));
  expect(resultOfTime(1000, 500)).toBe(resultOfTime(5000, 500));
  const results = [400, 500, 1005, 1025, 1045, 9000, 9001].map((ms) => resultOfTime(1000, ms));
  expect(new Set(results).size).toBe(results.length);
  expect(resultOfTime(1000, 1005, 0)).not.toBe(resultOfTime(5000, 5005, 0));
});

it.each([
  'DECLARE c CURSOR FOR SELECT n FROM stock',
  'SELECT SQL_CALC_FOUND_ROWS n FROM stock LIMIT 1',
  'SELECT (@n := n) > 0 FROM stock',
])('has no digest for %s, whose reply is not its whole result', (text) => {
  expect(ReadDigest.of({ text, effect: 'read', statements: [text] })).toBeUndefined();
});
