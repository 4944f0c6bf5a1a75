/**
 * The orders that have a cell of their own, such as `wallet.pause-2-end`. Programs read these names, and
 * saved plans contain their steps, so neither may change. Every other order runs too. Pure.
 */
import type { CompiledOperation } from '../work/compile.ts';
import { crashTurns, interruptedTurns, inTurnOrder, type Holders } from '../work/orders.ts';
import type { Situation, WorkSteps, WrittenSteps } from './situation-steps.ts';

export interface NamedOrder extends Pick<WorkSteps, 'first' | 'second' | 'rest'> {
  /** Unique among the orders of one fault. */
  readonly id: string;
  readonly title: string;
  readonly turns: string;
}

interface Place {
  /** The statements and commits before it. */
  readonly steps: number;
  /** `2b`, `commit-2` or `end`. */
  readonly id: string;
  /** `statement 2b` or `commit 2`. Undefined at the end. */
  readonly next: string | undefined;
}

const readingStatement = /\b(?:select|table|join|using|call)\b|\bupdate\b[^]*\bfrom\b/i;

/** In the last, A does the most that it can before the fault, and B then does all of its work. */
export function namedOrders(
  { relation, event, named }: Situation,
  holders: Holders,
): readonly NamedOrder[] {
  const [{ operation: ofA }, { operation: ofB }] = holders;
  const [allOfA, allOfB] = [workStep('A', ofA.name), workStep('B', ofB.name)];
  const ending = ofB.name === undefined ? '' : `-${ofB.name}`;
  if (relation === 'turns') {
    const first = [ofA.name === undefined ? { ...allOfA, expect: { accepted: true } } : allOfA];
    return [
      {
        id: '',
        title: event,
        turns: inTurnOrder(holders).turns,
        first,
        second: [allOfB],
        rest: [],
      },
    ];
  }
  if (relation === 'crash')
    return ofA.stops.flatMap(({ name, statement }, index) =>
      statement === undefined
        ? {
            id: name + ending,
            title: `${event} after statement ${name}`,
            turns: crashTurns(holders, index + 1),
            first: [workStep('A', name)],
            second: [allOfB],
            rest: [],
          }
        : [],
    );
  const end = { steps: ofB.stops.length, id: `end${ending}`, next: undefined };
  return placesOf(ofA)
    .slice(named === 'every' ? 0 : -1)
    .flatMap((a) =>
      [...placesOf(ofB), end].map((b) => ({
        id: `${a.id}-${b.id}`,
        title: `${event} before ${a.next ?? ''}, A resumes ${resumptionAt(b)}`,
        turns: interruptedTurns(holders, a.steps, b.steps),
        first: workTo('A', ofA, a),
        second: b === end ? [allOfB] : workTo('B', ofB, b),
        rest: b === end ? [allOfA] : [allOfA, allOfB],
      })),
    );
}

/** @param stop undefined for all that remains */
export function workStep(worker: string, stop: string | undefined): WrittenSteps[number] {
  return { [worker]: stop === undefined ? 'work' : { work: Number(stop) || stop } };
}

function workTo(worker: string, { stops }: CompiledOperation, { steps }: Place): WrittenSteps {
  return steps === 0 ? [] : [workStep(worker, stops[steps - 1]?.name)];
}

function resumptionAt({ next }: Place): string {
  return next === undefined ? 'after B' : `before B's ${next.replace('statement ', '')}`;
}

/** Before each item, and inside a transaction that writes after each statement that reads. */
function placesOf({ items, stops }: CompiledOperation): readonly Place[] {
  return stops.flatMap(({ name, statement }, steps): Place[] => {
    const before = stops[steps - 1]?.statement;
    if (before !== undefined && !readingStatement.test(before.code)) return [];
    // Before `2a` is before the whole of item 2.
    const id = name.replace(/a$/, '');
    if (statement !== undefined) return [{ steps, id, next: `statement ${id}` }];
    const item = items.find((one) => one.at(-1) === before) ?? [];
    return item.some(({ writes }) => writes)
      ? [{ steps, id: `commit-${name}`, next: `commit ${name}` }]
      : [];
  });
}
