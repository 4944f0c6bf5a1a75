/** Work that every run repeats: it adds to a balance. */
import type { Random } from '../random.ts';
import { column, plus, variable } from './expression.ts';
import { token, type Fencing } from './fencing.ts';
import type { Step, Update, Work } from './job.ts';

const amount = 10;
const account = { table: 'account', id: 1 } as const;
const balance = column('balance');
const seen = variable('balance');

const reads = ['plain', 'by the stamp', 'after the stamp', 'before the stamp'] as const;
type Read = (typeof reads)[number];
type Guard = 'none' | 'increment' | 'old balance' | 'own token' | 'newer token';

function chooseTechnique(random: Random) {
  const read = random.pick([...reads, 'plain', 'by the stamp']);
  const guard = random.pick<Guard>(
    read === 'plain'
      ? ['none', 'increment', 'old balance', 'newer token', 'newer token']
      : ['none', 'old balance', 'own token', 'own token', 'own token', 'own token'],
  );
  const usesToken = read !== 'plain' || guard === 'newer token';
  const mayDrawLate = read === 'plain' || read === 'before the stamp';
  const drawsLate = usesToken && mayDrawLate && random.chance(0.5);
  const isSplit = guard !== 'none' && guard !== 'increment' && random.chance(0.25);
  return { read, guard, usesToken, drawsLate, isSplit };
}

export function deposit(random: Random, fencing: Fencing): Work {
  const { read, guard, usesToken, drawsLate, isSplit } = chooseTechnique(random);
  const draw = usesToken ? fencing.draw() : [];
  return {
    traits: [
      `deposit: read ${read}, guard ${guard}`,
      ...(drawsLate && draw.length > 0 ? ['token drawn after the read'] : []),
      ...(isSplit ? ['a plain write follows the conditional one'] : []),
    ],
    steps: [
      ...(drawsLate ? [] : draw),
      ...readSteps(read, fencing, drawsLate ? draw : []),
      ...writeSteps(guardedWrite(guard, fencing), isSplit, random),
    ],
    tables: { account: [{ balance: 0, deposits: 0, fence: 0 }] },
    invariants: [
      {
        name: 'balance-matches-deposits',
        table: 'account',
        everyRow: [balance, '=', [column('deposits'), '*', amount]],
      },
      // A rejected instance satisfies this one only through its second run.
      { name: 'both-deposited', table: 'account', everyRow: [balance, '=', 2 * amount] },
    ],
    ignored: usesToken ? ['account.fence'] : [],
  };
}

/** @param lateDraw follows the read */
function readSteps(read: Read, fencing: Fencing, lateDraw: readonly Step[]): readonly Step[] {
  const select: Step = { send: { kind: 'select', ...account, value: balance }, as: 'balance' };
  const stamp: Step = { send: fencing.stamp(account), orExit: 1 };
  switch (read) {
    case 'plain':
      return [select, ...lateDraw];
    case 'before the stamp':
      return [select, ...lateDraw, stamp];
    case 'after the stamp':
      return [stamp, select];
    case 'by the stamp':
      return [
        { send: fencing.stamp({ ...account, returning: balance }), as: 'balance', orExit: 1 },
      ];
  }
}

function guardedWrite(guard: Guard, fencing: Fencing): Update {
  const set: Update['set'] = { balance: [seen, '+', amount], deposits: plus('deposits', 1) };
  const write: Update = { kind: 'update', ...account, set };
  switch (guard) {
    case 'none':
      return write;
    case 'increment':
      return { ...write, set: { ...set, balance: plus('balance', amount) } };
    case 'old balance':
      return { ...write, where: [balance, '=', seen] };
    case 'own token':
      return { ...write, where: fencing.hasToken };
    case 'newer token':
      return { ...write, set: { ...set, fence: token }, where: fencing.admitsToken };
  }
}

/** @param isSplit the balance has a statement of its own, without the condition */
function writeSteps(write: Update, isSplit: boolean, random: Random): readonly Step[] {
  const returning = random.chance(0.5) ? column('deposits') : undefined;
  if (!isSplit) return [{ send: { ...write, returning }, orExit: 1 }];
  const { balance: sum = 0, ...others } = write.set;
  return [
    { send: { ...write, set: others, returning }, orExit: 1 },
    { send: { kind: 'update', ...account, set: { balance: sum } } },
  ];
}
