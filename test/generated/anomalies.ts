/** The anomaly of a generated program, where its techniques allow only one. */
import type { AnomalyCode } from '../../src/domain/run/violation.ts';
import type { Program } from './program.ts';

export function knownAnomaly({
  operations,
  systems: [system],
  mode,
}: Program): AnomalyCode | undefined {
  const [first, second] = operations;
  const text = JSON.stringify(operations);
  const isSql = system !== 'redis';
  if (second !== undefined && second.title !== first.title) return undefined;
  if (/^change: (?:unprotected|transaction|row lock without a transaction)$/.test(first.title)) {
    // One debit leaves too little for the same debit, but may leave enough for another.
    return text.includes('{old+') ? 'lost-update' : second ? undefined : 'check-then-act';
  }
  const readsTwo = text.includes('{one+two}');
  const onlyWrites = mode === 'job' || !/\{sum\}|\{one\+two\}/.test(text);
  const isCount = /count\(\*\)|HLEN/.test(text);
  const anomalies: Record<string, AnomalyCode | false> = {
    'link: list': 'lost-update',
    'redeem: check, then write': 'check-then-act',
    'redeem: check, then count ignored': 'check-then-act',
    'redeem: check, then claim ignored': isSql && 'check-then-insert',
    'limit: unprotected': isCount
      ? isSql && 'check-then-insert'
      : second
        ? 'write-skew'
        : 'check-then-act',
    'limit: lock on its own row':
      second !== undefined && (isCount ? 'check-then-insert' : 'write-skew'),
    'transfer: together': readsTwo
      ? 'inconsistent-read'
      : isSql && onlyWrites && 'deadlock-by-order',
    'transfer: together, in order': readsTwo && 'inconsistent-read',
    'transfer: two writes': !onlyWrites && 'inconsistent-read',
  };
  const anomaly = anomalies[first.title];
  return anomaly === false ? undefined : anomaly;
}
