/** The anomaly of a generated program, where its techniques allow only one. */
import type { AnomalyCode } from '../../../src/chaos/model/violation.ts';
import type { Program } from './program.ts';

interface Traits {
  readonly isSql: boolean;
  readonly hasTwoOperations: boolean;
  readonly adds: boolean;
  readonly counts: boolean;
  readonly readsTwo: boolean;
  readonly onlyWrites: boolean;
}

type Rule = (traits: Traits) => AnomalyCode | false;

// One debit leaves too little for the same debit, but may leave enough for another.
const change: Rule = ({ adds, hasTwoOperations }) =>
  adds ? 'lost-update' : !hasTwoOperations && 'check-then-act';

/** `redeem: check, then claim ignored` is absent, because it both inserts and acts after its check. */
const rules: Readonly<Record<string, Rule>> = {
  'change: unprotected': change,
  'change: transaction': change,
  'change: row lock without a transaction': change,
  'link: list': () => 'lost-update',
  'redeem: check, then write': () => 'check-then-act',
  'redeem: check, then count ignored': () => 'check-then-act',
  'limit: unprotected': ({ counts, isSql, hasTwoOperations }) =>
    counts ? isSql && 'check-then-insert' : hasTwoOperations ? 'write-skew' : 'check-then-act',
  'limit: lock on its own row': ({ counts, hasTwoOperations }) =>
    hasTwoOperations && (counts ? 'check-then-insert' : 'write-skew'),
  'transfer: together': ({ readsTwo, isSql, onlyWrites }) =>
    readsTwo ? 'inconsistent-read' : isSql && onlyWrites && 'deadlock-by-order',
  'transfer: together, in order': ({ readsTwo }) => readsTwo && 'inconsistent-read',
  'transfer: two writes': ({ onlyWrites }) => !onlyWrites && 'inconsistent-read',
};

export function knownAnomaly({ operations, systems, mode }: Program): AnomalyCode | undefined {
  const [first, second] = operations;
  if (second !== undefined && second.title !== first.title) return undefined;
  const text = JSON.stringify(operations);
  const anomaly = rules[first.title]?.({
    isSql: systems[0] !== 'redis',
    hasTwoOperations: second !== undefined,
    adds: text.includes('{old+'),
    counts: /count\(\*\)|HLEN/.test(text),
    readsTwo: text.includes('{one+two}'),
    onlyWrites: mode === 'job' || !/\{sum\}|\{one\+two\}/.test(text),
  });
  return anomaly === false ? undefined : anomaly;
}
