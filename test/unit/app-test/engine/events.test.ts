/** A fault ends with the event that proves it, or at its limit. A is held at 5 ms. */
import { expect, it } from 'vitest';
import { sleep } from '../../../helpers/virtual-clock.ts';
import { before, VirtualTrial, work, write, type ProgramScript } from './virtual-trial.ts';

it.each([
  [12, 17, true],
  [60_000, 3005, false],
])('a crash whose connection closes after %i ms ends at %i ms', async (afterMs, atMs, holds) => {
  const trial = new VirtualTrial({ A: work });
  await trial.holdA();
  const program = trial.programs.get('A');
  program?.connect();
  void sleep(afterMs).then(() => program?.socket.destroy());
  const state = await trial.apply({ type: 'crash', instance: 'A' });
  expect(state).toMatchObject({ atMs, evidence: [{ proves: 'A is dead', holds }] });
});

it('an injected error is proven by its reply', async () => {
  const trial = new VirtualTrial({ A: work });
  await trial.holdA();
  const state = await trial.apply({ type: 'fail', instance: 'A' });
  expect(state).toMatchObject({ atMs: 6, evidence: [{ holds: true }] });
});

it('a lost reply is proven when its connection closes', async () => {
  const trial = new VirtualTrial({ A: (program) => program.send(write) });
  await trial.start('A', { ...before(write), at: 'reply' });
  await trial.wait('A', 'point');
  const state = await trial.apply({ type: 'lose-reply', instance: 'A' });
  expect(state).toMatchObject({ atMs: 5, evidence: [{ holds: true }, { holds: true }] });
});

it.each([
  [11, 17],
  [60_000, 205],
])('a paused instance whose request takes %i ms more resumes at %i ms', async (ms, resumedMs) => {
  const A: ProgramScript = async (program) => {
    await sleep(1);
    await program.send(write, { execute: () => sleep(ms).then(() => ({})) });
  };
  const trial = new VirtualTrial({ A });
  await trial.holdA();
  await trial.apply({ type: 'pause', instance: 'A' });
  await trial.apply({ type: 'resume', instance: 'A' });
  expect(trial.programs.get('A')?.resumedMs).toBe(resumedMs);
});

it('an error of a proxy ends a wait for an event', async () => {
  const trial = new VirtualTrial({ A: work });
  await trial.holdA();
  trial.programs.get('A')?.connect();
  void sleep(12).then(() => {
    trial.executor.instance('A').valve.forChannel('db').undecodable('TLS');
  });
  await expect(trial.apply({ type: 'crash', instance: 'A' })).rejects.toMatchObject({
    problem: { code: 'undecodable-traffic' },
  });
  expect(performance.now()).toBe(17);
});

it('a valve leaves no listener on a held connection, which may serve further trials', async () => {
  const trial = new VirtualTrial({ A: () => Promise.resolve() });
  await trial.start('A', before(write));
  const { valve } = trial.executor.instance('A');
  const socket = trial.programs.get('A')?.socket;
  const admitted = valve
    .forChannel('db')
    .admit({ text: write, effect: 'write' }, { connection: socket });
  expect(socket?.listenerCount('close')).toBe(1);
  valve.close();
  await admitted;
  expect([socket?.listenerCount('end'), socket?.listenerCount('close')]).toEqual([0, 0]);
});
