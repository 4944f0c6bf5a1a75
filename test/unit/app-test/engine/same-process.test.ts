/** A second trigger to the process of A, at 5 ms. A resumes at 500 ms. */
import { expect, it } from 'vitest';
import { observedViolations } from '../../../../src/app-test/verdict/observations.ts';
import { separateActors } from '../../../../src/app-test/engine/same-process.ts';
import { acquire, release, signature, type FakeProgram } from './fake-program.ts';
import { advanceUntil, sleep } from '../../../helpers/virtual-clock.ts';
import {
  triggered,
  VirtualTrial,
  work,
  write,
  type ProgramScript,
  type TrialSetup,
} from './virtual-trial.ts';

async function overlap(setup: TrialSetup, held: string): Promise<VirtualTrial> {
  const trial = new VirtualTrial({ app: triggered, ...setup });
  await trial.holdA(held);
  await trial.apply({ type: 'start', instance: 'B', sameProcess: true });
  await trial.advanceTo(500);
  await trial.apply({ type: 'deliver', instance: 'A' });
  await trial.advanceTo(1000);
  separateActors(trial.executor);
  return trial;
}

function causes(trial: VirtualTrial): readonly (string | undefined)[] {
  return observedViolations(trial.record()).map(({ cause }) => cause?.code);
}

/**
 * As in Celery: the trigger only queues a task. The held request comes from the consumer, and the
 * task goes on beside it. So A releases at 22 ms, after the second trigger.
 */
function worker(second: ProgramScript): TrialSetup {
  const first = async (program: FakeProgram): Promise<void> => {
    await program.tryLock();
    void program.send('LPOP tasks');
    await sleep(20);
    await program.send(write);
    await program.unlock();
  };
  return {
    A: (program) => Promise.resolve(void first(program)),
    B: (program) => Promise.resolve(void second(program)),
  };
}

it.each<[string, ProgramScript]>([
  ['waits for the lock', work],
  ['gives up', (program) => program.tryLock()],
  [
    'sends a release that the server refuses after each failed attempt',
    async (program) => {
      while (!(await program.tryLock()))
        await program.send(release, { records: ['lock'] }).then(() => sleep(100));
      await program.unlock();
    },
  ],
  [
    'takes the lock twice',
    async (program) => {
      await program.lock(100);
      await program.send(release, { records: ['lock'] });
      await program.unlock();
    },
  ],
])('does not blame a second task that %s for the release by the first', async (_, second) => {
  const trial = await overlap(worker(second), 'LPOP tasks');
  const [grant] = trial.executor.tracker.grants;
  expect(grant?.releasedBy).toMatchObject({ actor: 'B', arrivedMs: 22 });
  expect(causes(trial)).toEqual([]);
});

it('does not count the release of an instance that runs again, alone', async () => {
  const second: ProgramScript = async (program) => (await program.tryLock()) && program.unlock();
  const trial = await overlap(worker(second), 'LPOP tasks');
  await advanceUntil(trial.executor.start('B'));
  await trial.advanceTo(1100);
  expect(trial.executor.tracker.grantsOf('B')).toHaveLength(1);
  expect(causes(trial)).toEqual([]);
});

const releasesAnyway: ProgramScript = (program) => program.tryLock().then(() => program.unlock());

it('reports a second task that releases the lock of the first', async () => {
  expect(causes(await overlap(worker(releasesAnyway), 'LPOP tasks'))).toEqual(['shared-owner']);
});

it.each([write, release])('reports it too if the first task is held before "%s"', async (held) => {
  expect(
    causes(
      await overlap(
        worker((one) => sleep(50).then(() => releasesAnyway(one))),
        held,
      ),
    ),
  ).toEqual(['shared-owner']);
});

it('reports it too if the first task holds a second lock', async () => {
  const first: ProgramScript = async (program) => {
    await program.tryLock(60_000, 'lock:outer');
    await work(program);
    await program.unlock('lock:outer');
  };
  const A: ProgramScript = (program) => Promise.resolve(void first(program));
  expect(causes(await overlap({ A, B: releasesAnyway }, write))).toEqual(['shared-owner']);
});

it('reports any release during the hold if the trigger waits for the work', async () => {
  const A: ProgramScript = (program) => program.tryLock().then(() => program.send(write));
  const setup = { A, B: releasesAnyway, profile: { triggerWaits: true } };
  expect(causes(await overlap(setup, write))).toEqual(['shared-owner']);
});

it('gives the requests after the hold to A, until the lock is acquired again', async () => {
  const trial = await overlap({ A: work, profile: { triggerWaits: true } }, write);
  const sent = trial.executor.exchanges.filter(({ sentMs = 0 }) => sentMs >= 500);
  expect(sent.map(({ actor, request }) => `${actor} ${request.text}`)).toEqual([
    `A ${write}`,
    `A ${release}`,
    `B ${acquire}`,
    `B ${write}`,
    `B ${release}`,
  ]);
  expect(causes(trial)).toEqual([]);
});

it('gives a statement to the trigger that began its transaction', async () => {
  const transaction =
    (backendId: number, ms: number): ProgramScript =>
    async (program) => {
      const execute = () => sleep(ms).then(() => ({ uncommitted: true }));
      await sleep(1);
      await program.send(write, { backendId, execute });
      await program.send('COMMIT', { backendId });
    };
  // B commits after A has resumed, and before A has answered.
  const trial = await overlap({ A: transaction(1, 100), B: transaction(2, 550) }, write);
  const commits = trial.executor.exchanges.filter(({ request }) => request.text === 'COMMIT');
  expect(commits).toMatchObject([
    { request: { backendId: 2 }, actor: 'B', actorUncertain: false },
    { request: { backendId: 1 }, actor: 'A', actorUncertain: false },
  ]);
});

it('does not take a second trigger that repeats the loop of the first for a poll', async () => {
  const handler: ProgramScript = async (program) => {
    for (let rows = 0; rows < 3; rows += 1) await program.send('SELECT row').then(() => sleep(10));
    await program.send(write);
  };
  const requests = new Map([
    [signature('SELECT row'), 3],
    [signature(write), 1],
  ]);
  const profile = { requests, triggerWaits: true, takesLock: false };
  const trial = new VirtualTrial({ app: triggered, A: handler, profile });
  await trial.holdA(write);
  await trial.apply({ type: 'start', instance: 'B', sameProcess: true });
  const { B } = await trial.apply({ type: 'wait', instance: 'B', until: 'turn' });
  expect(B).toMatchObject({ finished: true, blockedBy: undefined });
});
