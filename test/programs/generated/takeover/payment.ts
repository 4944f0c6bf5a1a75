/** Work that must happen once: it pays one invoice, or several in a loop. */
import type { Random } from '../random.ts';
import { claim, noClaim } from './claims.ts';
import { column, plus, variable, type Expression } from './expression.ts';
import type { Fencing } from './fencing.ts';
import type { Row, Step, Update, Work } from './job.ts';

const amount = 10;
const table = 'invoice';
const due = variable('due');

/** `credit` refuses a second payment, except for an invoice whose credit is high. */
type Guard = 'none' | 'old amount' | 'own token' | 'credit';

/** The parts in which a single payment and a loop differ. */
interface Rounds {
  readonly traits: readonly string[];
  readonly rows: readonly Row[];
  readonly steps: readonly Step[];
}

export function payment(random: Random, fencing: Fencing, rounds: number): Work {
  const isClaimed = random.chance(rounds === 1 ? 0.75 : 0.15);
  const guard = random.pick<Guard>(
    isClaimed
      ? ['none', 'none', 'none', 'old amount', 'own token']
      : ['none', 'credit', 'old amount', 'own token'],
  );
  const where = conditionOf(guard, fencing);
  const body = rounds === 1 ? single(random, where) : loop(random, where, rounds, guard);
  const firstDue = body.rows.findIndex((row) => row.due !== 0) + 1;
  const claimed = isClaimed ? claim(random, firstDue) : noClaim;
  const stamp: readonly Step[] =
    guard === 'own token' ? [...fencing.draw(), { send: fencing.stamp({ table }), orExit: 1 }] : [];
  return {
    traits: [`payment: guard ${guard}`, ...claimed.traits, ...body.traits],
    steps: [...claimed.steps, ...stamp, ...body.steps],
    tables: { invoice: body.rows.map((row) => ({ ...row, ...claimed.columns })) },
    invariants: [{ name: 'paid-once', table, everyRow: [column('paid'), '<=', amount] }],
    ignored: [...claimed.ignored, ...(guard === 'own token' ? ['invoice.fence'] : [])],
  };
}

function conditionOf(guard: Guard, fencing: Fencing): Expression | undefined {
  switch (guard) {
    case 'none':
      return undefined;
    case 'old amount':
      return [column('due'), '=', due];
    case 'own token':
      return fencing.hasToken;
    case 'credit':
      return [plus('paid', due), '<=', column('credit')];
  }
}

function invoice(isDue: boolean, hasHighCredit: boolean): Row {
  const credit = hasHighCredit ? 10 * amount : amount;
  return { due: isDue ? amount : 0, paid: 0, credit, fence: 0 };
}

function readDue(id: number): Step {
  return { send: { kind: 'select', table, id, value: column('due') }, as: 'due' };
}

function pay(id: number, where: Expression | undefined): Update {
  return { kind: 'update', table, id, set: { paid: plus('paid', due), due: 0 }, where };
}

function single(random: Random, where: Expression | undefined): Rounds {
  const isSplit = random.chance(0.4);
  const write = pay(1, where);
  const steps: readonly Step[] = isSplit
    ? [
        { send: { ...write, set: { paid: plus('paid', due) } }, orExit: 1 },
        { send: { kind: 'update', table, id: 1, set: { due: 0 } } },
      ]
    : [{ send: write, orExit: 1 }];
  return {
    traits: isSplit ? ['closed by a second write'] : [],
    rows: [invoice(true, random.chance(0.3))],
    steps: [readDue(1), { ifPositive: 'due', steps }],
  };
}

/** Every round sends the same statements. Only the data makes one round in the middle differ. */
function loop(random: Random, where: Expression | undefined, rounds: number, guard: Guard): Rounds {
  const ids = Array.from({ length: rounds }, (_, index) => index + 1);
  const special = random.pick(ids.slice(1, -1));
  const areAllDue = guard === 'credit' || random.chance(0.25);
  const readsAhead = random.chance(0.7);
  const round = (id: number): readonly Step[] => {
    if (!readsAhead) return [readDue(id), { send: pay(id, where), orExit: 1 }];
    const returning = { column: 'due', ofRow: (id % rounds) + 1 };
    const write: Step = { send: { ...pay(id, where), returning }, as: 'due', orExit: 1 };
    return id === 1 ? [readDue(id), write] : [write];
  };
  return {
    traits: [
      `${rounds} rounds`,
      areAllDue ? `high credit in round ${special}` : `due only in round ${special}`,
      ...(readsAhead ? ['each write returns the next amount'] : []),
    ],
    rows: ids.map((id) => invoice(areAllDue || id === special, id === special)),
    steps: ids.flatMap(round),
  };
}
