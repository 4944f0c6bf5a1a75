/**
 * Checks worker behavior against a scenario's `policy`. Each policy key is a level, with its value
 * in the options or as a span.
 */
import { UsageError } from '../../base/domain/errors.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { Checker } from './checker.ts';
import { longestLease, perLock, spanNs, type Findings } from './conclude.ts';
import type { HistoryIndex, IndexedLock } from '../../locks/history/model/history.ts';
import { judgeServiceDown } from './policy-service-down.ts';
import {
  judgeBusy,
  judgeDeadline,
  judgeHerd,
  judgeWait,
  judgeWaiters,
  judgeWork,
} from './policy-waits.ts';

/** The keys of `policy` in a scenario. */
export const policyWords = [
  'onServiceDown',
  'onBusy',
  'wait',
  'callerDeadline',
  'maxWaiters',
  'maxHerd',
  'workP99',
] as const;
export type PolicyWord = (typeof policyWords)[number];

export const declaredPolicy: Checker = {
  name: 'policy',
  title: `workers follow the declared policy: ${policyWords.join(', ')}`,
  levels: policyWords,
  onRequest: true,
  check: (history, spec) => perLock(history, spec, (lock) => judge(history, lock, spec)),
};

/** Checks one policy key. Returns undefined if the key has no value. */
type Judge = (
  history: HistoryIndex,
  lock: IndexedLock,
  options: InvariantSpec['options'],
  boundNs: number | undefined,
) => Findings | undefined;

const judges: Readonly<Record<PolicyWord, Judge>> = {
  onServiceDown: (history, lock, { value }) =>
    value === 'refuse' || value === 'degrade' ? judgeServiceDown(history, lock, value) : undefined,
  onBusy: (history, lock, { value }) =>
    value === 'skip' || value === 'queue' || value === 'retry'
      ? judgeBusy(history, lock, value)
      : undefined,
  wait: (history, lock, _, boundNs) =>
    boundNs === undefined ? undefined : judgeWait(history, lock, boundNs),
  callerDeadline: (_, lock, { workMs, onBusy }, boundNs) => {
    const work = { needsNs: nsOf(workMs), skipped: onBusy === 'skip' };
    return boundNs === undefined ? undefined : judgeDeadline(lock, boundNs, work);
  },
  maxWaiters: (history, lock, { value }) =>
    typeof value === 'number' ? judgeWaiters(history, lock, value) : undefined,
  maxHerd: (history, lock, { value }) =>
    typeof value === 'number' ? judgeHerd(history, lock, value) : undefined,
  workP99: (_, lock, _options, boundNs) =>
    boundNs === undefined ? undefined : judgeWork(lock, boundNs),
};

function judge(history: HistoryIndex, lock: IndexedLock, spec: InvariantSpec): Findings {
  const boundNs = spec.within === undefined ? undefined : spanNs(spec.within, longestLease(lock));
  if (spec.within !== undefined && boundNs === undefined) {
    return {
      exercised: 0,
      held: '',
      idle: 'the history does not include the lease length of any lock',
    };
  }
  const word = policyWords.find((known) => known === spec.level);
  const found = word && judges[word](history, lock, spec.options, boundNs);
  if (found !== undefined) return found;
  throw new UsageError(`cannot check policy "${spec.level ?? ''}": no value is set for it`, {
    code: 'bad-option',
    hint: 'write its value under `policy` in the scenario',
  });
}

function nsOf(ms: string | number | boolean | undefined): number {
  return typeof ms === 'number' ? ms * 1e6 : 0;
}
