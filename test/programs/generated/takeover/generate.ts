/** Composes a job from a seed. Only the model knows whether it is correct. */
import { Random } from '../random.ts';
import { deposit } from './deposit.ts';
import { plus } from './expression.ts';
import { Fencing } from './fencing.ts';
import { counterKey, type Job, type Work } from './job.ts';
import { payment } from './payment.ts';

/** A write that only adds a request, and changes data that `serial` ignores. */
const journal: Work = {
  traits: ['journal'],
  steps: [{ send: { kind: 'update', table: 'journal', id: 1, set: { runs: plus('runs', 1) } } }],
  tables: { journal: [{ runs: 0 }] },
  invariants: [],
  ignored: ['journal.runs'],
};

export function generateJob(seed: number): Job {
  const random = new Random(`job ${seed}`);
  const fencing = new Fencing(random);
  const main = mainWork(random, fencing);
  const parts = random.pick([main, main, main, [journal, ...main], [...main, journal]]);
  const { source } = fencing;
  const hasCounter = source === 'grant' || source === 'incr';
  return {
    seed,
    grantsToken: source === 'grant',
    traits: [...parts.flatMap(({ traits }) => traits), ...fencing.traits],
    steps: parts.flatMap(({ steps }) => steps),
    tables: Object.fromEntries(parts.flatMap(({ tables }) => Object.entries(tables))),
    invariants: parts.flatMap(({ invariants }) => invariants),
    ignored: [...parts.flatMap(({ ignored }) => ignored), ...(hasCounter ? [counterKey] : [])],
  };
}

/** The number of trials grows with the square of the requests, so few jobs are long. */
function mainWork(random: Random, fencing: Fencing): readonly Work[] {
  if (random.chance(0.2)) return [payment(random, fencing, random.pick([4, 4, 5]))];
  if (random.chance(0.4)) return [payment(random, fencing, 1)];
  const first = deposit(random, fencing);
  return random.chance(0.1) ? [first, payment(random, fencing, 1)] : [first];
}
