/** When two instances that wait for each other violate `no-deadlock`. */
import { expect, it } from 'vitest';
import {
  endedMutualWait,
  observedViolations,
} from '../../../../src/app-test/verdict/observations.ts';
import type { FakeProgram } from './fake-program.ts';
import { sleep } from '../../../helpers/virtual-clock.ts';
import { VirtualTrial, write, type ProgramScript, type TrialSetup } from './virtual-trial.ts';

type SecondLock = (program: FakeProgram, record: string) => Promise<unknown>;

/** Each instance takes one lock, and asks for the other's at 11 ms. */
function oppositeOrders(second: SecondLock): TrialSetup {
  const script =
    (own: string, other: string): ProgramScript =>
    async (program) => {
      await program.tryLock(60_000, own);
      await sleep(10);
      await second(program, other);
      await program.unlock(own);
      program.exit();
    };
  return { A: script('lock:1', 'lock:2'), B: script('lock:2', 'lock:1') };
}

async function run(setup: TrialSetup) {
  const trial = new VirtualTrial(setup);
  await trial.start('A');
  await trial.start('B');
  const { atMs } = await trial.wait('A', 'end');
  const [observed, mutualWait] = [
    observedViolations(trial.record()),
    endedMutualWait(trial.record()),
  ];
  return { atMs, details: observed.map(({ detail }) => detail), ended: mutualWait?.detail };
}

const details = ['A waits for lock:2, which B holds, and B waits for lock:1, which A holds'];

it('reports instances that have retried each other’s locks for half of app.timeout', async () => {
  // The third attempt fails at 115 ms, which is a tick.
  const setup = oppositeOrders((program, record) => program.lock(50, record));
  expect(await run(setup)).toEqual({ atMs: 6118, details });
});

it('reports instances that retry in transactions', async () => {
  const setup = oppositeOrders(async (program, record) => {
    while (!(await program.tryLockInTransaction(record))) await sleep(50);
  });
  expect(await run(setup)).toMatchObject({ details });
});

it('accepts instances that skip a busy lock after an attempt in a transaction', async () => {
  const setup = oppositeOrders((program, record) => program.tryLockInTransaction(record));
  expect(await run(setup)).toMatchObject({ details: [], ended: undefined });
});

it('only records a mutual wait that the instances give up', async () => {
  const setup = oppositeOrders(async (program, record) => {
    while (performance.now() < 3000) await program.tryLock(60_000, record).then(() => sleep(50));
  });
  expect(await run(setup)).toMatchObject({ details: [], ended: details[0] });
});

it('reports a mutual wait that has cost a lease', async () => {
  const script =
    (own: string, other: string): ProgramScript =>
    async (program) => {
      await program.tryLock(2000, own);
      await sleep(10);
      await program.lock(50, other);
      await sleep(1000);
      program.exit();
    };
  const setup = { A: script('lock:1', 'lock:2'), B: script('lock:2', 'lock:1') };
  expect(await run(setup)).toMatchObject({ details });
});

it('accepts instances that back off within 500 ms', async () => {
  const setup = oppositeOrders(async (program, record) => {
    while (performance.now() < 550) await program.tryLock(60_000, record).then(() => sleep(50));
  });
  expect(await run(setup)).toEqual({ atMs: 575, details: [] });
});

it('accepts instances that go on silently without their second lock', async () => {
  const setup = oppositeOrders((one, record) => one.tryLock(60_000, record).then(() => sleep(900)));
  expect(await run(setup)).toEqual({ atMs: 915, details: [] });
});

it('measures the wait anew after it was interrupted', async () => {
  const setup = oppositeOrders(async (program, record) => {
    while (performance.now() < 400) await program.tryLock(60_000, record).then(() => sleep(50));
    await program.send(write);
    await program.lock(50, record);
  });
  expect(await run(setup)).toEqual({ atMs: 6525, details });
});

it('reports a cycle through the lock and a row lock of the database', async () => {
  const setup: TrialSetup = {
    A: async (program) => {
      await program.tryLock();
      await program.send(write, { backendId: 1, execute: () => new Promise(() => undefined) });
    },
    B: (program) => program.send(write, { backendId: 2 }).then(() => program.lock(50)),
    blockers: () => [2],
  };
  expect(await run(setup)).toEqual({
    atMs: 6109,
    details: ['A waits for a lock in "db", which B holds, and B waits for lock, which A holds'],
  });
});

it('reports a deadlock that the database ended', async () => {
  const script =
    (refusal?: 'deadlock'): ProgramScript =>
    async (program) => {
      await program.send(write, { execute: () => ({ refusal }) });
      program.exit();
    };
  expect(await run({ A: script(), B: script('deadlock') })).toEqual({
    atMs: 5,
    details: [`"db" ended a deadlock by rejecting B's UPDATE stock`],
  });
});
