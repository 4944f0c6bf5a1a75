import { expect, test } from 'vitest';
import { known, unknown } from '../../../../src/domain/known.ts';
import { diagnose } from '../../../../src/domain/lock/diagnosis.ts';
import type { LockDetail } from '../../../../src/domain/lock/lock.ts';
import type { Subject } from '../../../../src/inspect/triage/observe.ts';
import { ranked } from '../../../../src/inspect/triage/ranking.ts';
import { verdictOf } from '../../../../src/inspect/triage/verdict.ts';
import { guardInput, sample } from '../release/guard-input.ts';

function subject(detail: Partial<LockDetail>, seen: Partial<Subject> = {}): Subject {
  const lock = diagnose(
    guardInput({ detail: { evidence: [], heldForMs: unknown(''), ...detail } }).detail,
  );
  return { lock, target: 0, readAtMs: 0, undecided: undefined, ...seen };
}

const left = (ttlMs: number) => subject({ lease: { kind: 'ttl', ttlMs, grantedMs: unknown('') } });
const silent = (minMs: number) => subject({ bounds: { sinceRenewal: { minMs } } });
const held = (ms: number, longestMs: number) =>
  subject({
    state: 'no-ttl',
    heldForMs: known(ms),
    recorded: { grant: { heldForMs: known(ms) }, earlier: { count: 212, longestMs } },
  });

test.each([
  ['less of the same lease left', left(400_000), left(595_000)],
  ['a longer silence', silent(35_000), silent(15_000)],
  ['no renewal', subject({}), subject({}, { sample: sample({ outcome: 'renewed' }) })],
  ['the same holder throughout', subject({}), subject({}, { seemsMoved: true })],
  ['an unusual hold', held(7_200_000, 3000), held(9_000_000, 10_000_000)],
])('a lock with %s stands above its twin, and is undecided', (_, suspect, twin) => {
  expect(ranked([twin, suspect])[0]).toBe(suspect);
  expect(verdictOf(suspect).verdict).toBe('undecided');
});
