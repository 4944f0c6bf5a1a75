/** Which writes count as work after a refused renewal. */
import { expect, test } from 'vitest';
import type { RecordedGrant } from '../../../src/app-test/record/trial.ts';
import { judgeTrial } from '../../../src/app-test/verdict/judge.ts';
import { Reference } from '../../../src/app-test/verdict/reference.ts';
import { ignoredRenewal } from '../../../src/app-test/verdict/renewals.ts';
import { request, trialFacts } from './fake-executor.ts';
import { tester } from './serial-tester.ts';

const lost: RecordedGrant = { instance: 'A', name: 'lock', fromMs: 0, toMs: 10, end: 'expired' };
const write = (text: string, atMs: number) => request(text, { atMs, committedMs: atMs });
const refused = request('EVAL', {
  ...{ role: 'lock', contests: true, effect: 'wrote-nothing', atMs: 30 },
  reply: { text: '0', status: 'accepted', injected: false },
});

test.each([
  ['a step of the serial runs', [refused.signature], ['SET'], 'SET'],
  ['a timer, just before the last write', [], ['SET'], undefined],
  ['a timer, before two more writes', [], ['SET', 'INCR'], 'INCR'],
])('a refused renewal that is %s', (_, renewals, later, blamed) => {
  const ofA = [write('POST', 20), refused, ...later.map((text, at) => write(text, 40 + at * 10))];
  const ofB = later.map((text) => ({ ...write(text, 90), instance: 'B' }) as const);
  const facts = trialFacts({ grants: [lost], requests: [...ofA, ...ofB] });
  expect(ignoredRenewal(lost, facts, renewals)[1]?.text).toBe(blamed);
});

test('a harmless refused renewal has one warning, whichever write follows it', () => {
  const { baseline } = tester(() => ({ tables: {} }), {}).reference;
  const reference = new Reference({
    ...baseline,
    lock: 'recognized',
    renewals: [refused.signature],
  });
  const warnings = ['SET', 'INCR'].flatMap((text) => {
    const ofB = { ...write(text, 90), instance: 'B' } as const;
    const requests = [write('POST', 20), refused, write(text, 40), ofB];
    return judgeTrial(trialFacts({ fault: 'pause', grants: [lost], requests }), reference).warnings;
  });
  expect(warnings).toHaveLength(2);
  expect(new Set(warnings).size).toBe(1);
});
