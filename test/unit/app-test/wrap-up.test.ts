/** The work of a trial is finished and checked, whichever strategy has returned early. */
import { expect, it } from 'vitest';
import type { Action } from '../../../src/app-test/record/action.ts';
import { neverExpires, notReached } from '../../../src/app-test/strategies/outcomes.ts';
import type { TrialState } from '../../../src/app-test/strategies/state.ts';
import { wrapUp } from '../../../src/app-test/strategies/wrap-up.ts';
import { lock, program, request } from './fake-executor.ts';
import { partial } from '../../helpers/partial.ts';

const early = notReached('it ended early');
const idle = { started: false, finished: false, locks: [], requests: [] };
const acquired = [request('SET', { lockEffect: 'acquire' })];
const done = { started: true, finished: true, exited: true, lastHeld: {} };

function wrapped(A: object, result = early, schedule: Action[] = []) {
  const state = partial<TrialState>({ A: { ...idle, ...A }, B: idle, violated: [] });
  const script = wrapUp(result, state, schedule, program());
  const actions: string[] = [];
  for (let step = script.next(); ; step = script.next(state)) {
    if (step.done === true) return { ...step.value, actions };
    actions.push(`${step.value.type} ${step.value.instance}`);
  }
}

it('lets A finish, runs B, and checks the invariants', () => {
  const { actions, outcome, countsAs } = wrapped(done);
  expect(actions).toEqual(['end-delay A', 'deliver A', 'wait A', 'start B', 'wait A', 'check A']);
  expect([outcome, countsAs]).toEqual(['not-reached', undefined]);
});

it('ends the lease of a lock that A has left behind', () => {
  expect(wrapped({ ...done, locks: [lock()] }).actions).toContain('expire A');
});

it('counts a trial without any fault as an overlap', () => {
  expect(wrapped({ ...done, lastHeld: undefined }).countsAs).toBe('overlap');
});

it('finishes an A that has timed out, even after its lease', () => {
  const A = { started: true, requests: acquired, lastHeld: { timedOut: true } };
  expect(wrapped(A).actions).toContain('check A');
});

it.each<[string, ...Parameters<typeof wrapped>]>([
  ['never began', {}],
  ['has had its check', done, early, [{ type: 'check', instance: 'A', when: 'after' }]],
  ['is stuck', done, neverExpires],
  ['has a server fault', done, early, [{ type: 'server', instance: 'A', fault: 'partition' }]],
  ['has a lock that never expires', { ...done, locks: [lock({ expiry: 'never' })] }],
  ['holds A beyond its lease', { started: true, held: true, requests: acquired }],
])('does not check the finished work of a trial that %s', (_, ...trial) => {
  expect(wrapped(...trial).actions).not.toContain('check A');
});
