/** What B waits for while A is held, and when the engine decides that. B starts at 5 ms. */
import { expect, it } from 'vitest';
import type { Condition } from '../../../../src/app-test/record/action.ts';
import { signature } from './fake-program.ts';
import { sleep } from '../../../helpers/virtual-clock.ts';
import {
  triggered,
  VirtualTrial,
  work,
  type ProgramScript,
  type TrialSetup,
} from './virtual-trial.ts';

const never = (): Promise<never> => new Promise(() => undefined);

async function expectObstacle(
  until: Condition,
  setup: Partial<TrialSetup>,
  [kind, atMs]: readonly [string | undefined, number],
): Promise<void> {
  const trial = new VirtualTrial({ A: work, ...setup });
  await trial.holdA();
  await trial.start('B');
  expect((await trial.decide('B', until, atMs)).B.blockedBy?.kind).toBe(kind);
}

it('takes the third failed acquire as a wait for the lock', async () => {
  // The replies arrive at 6, 107 and 208 ms.
  await expectObstacle('stuck', {}, ['lock', 210]);
});

it('counts the attempts of a library that sends a release after each', async () => {
  const B: ProgramScript = async (program) => {
    while (!(await program.tryLock())) await program.unlock().then(() => sleep(100));
  };
  await expectObstacle('stuck', { B }, ['lock', 215]);
});

it.each([
  ['turn', 'lock', 305],
  ['stuck', 'silence', 2010],
] as const)(
  'ends a wait for "%s" after one failed acquire with %s at %i ms',
  async (until, kind, atMs) => {
    await expectObstacle(until, { B: (program) => program.tryLock() }, [kind, atMs]);
  },
);

it('counts the attempts of a library that has a transaction around each', async () => {
  const B: ProgramScript = async (program) => {
    while (!(await program.tryLockInTransaction())) await sleep(100);
  };
  await expectObstacle('stuck', { B }, ['lock', 215]);
});

it('needs only the second attempt of an instance that has subscribed', async () => {
  const B: ProgramScript = async (program) => {
    await program.tryLock();
    program.subscribe();
    await program.tryLock();
  };
  await expectObstacle('stuck', { B }, ['lock', 10]);
});

it('does not take an instance that works without the lock for a waiter', async () => {
  const B: ProgramScript = async (program) => {
    await program.tryLock();
    await program.send('SELECT stock');
    await sleep(1000);
    program.exit();
  };
  await expectObstacle('turn', { B }, [undefined, 1010]);
});

it('adds twice the critical section to the silence that shows a wait', async () => {
  const setup = { B: (program) => program.tryLock(), profile: { sectionMs: 150 } } as TrialSetup;
  await expectObstacle('stuck', setup, ['silence', 2310]);
});

it('does not take a slow start for a wait', async () => {
  const B: ProgramScript = (program) => sleep(3000).then(() => work(program));
  await expectObstacle('stuck', { B }, ['lock', 3210]);
});

it.each([
  [1, 'database', 25],
  [99, 'silence', 2005],
])('reports a statement that connection %i blocks as %s at %i ms', async (blocker, ...end) => {
  const setup: Partial<TrialSetup> = {
    A: (program) => program.send('SELECT row', { backendId: 1 }).then(() => work(program)),
    B: (program) => program.send('SELECT row', { backendId: 2, execute: never }),
    blockers: () => [blocker],
  };
  await expectObstacle('stuck', setup, end);
});

it.each([
  ['work', 'polling', 110],
  ['a timer', 'silence', 2060],
])('reports a repeated read that is %s as %s at %i ms', async (role, ...end) => {
  const B: ProgramScript = async (program) => {
    for (;;) await program.send('SELECT state').then(() => sleep(50));
  };
  const backgroundReads = new Map(role === 'work' ? [] : [[signature('SELECT state'), 'a timer']]);
  await expectObstacle('turn', { B, baseline: { backgroundReads } }, end);
});

it.each([
  ['is answered', () => sleep(300).then(() => ({})), [undefined, 2210]],
  ['hangs', never, ['silence', 3910]],
] as const)(
  'awaits the write of a timer at the end of a silence, which %s',
  async (_, execute, end) => {
    const B: ProgramScript = async (program) => {
      await program.send('SELECT stock');
      void sleep(1900).then(() => program.send('UPDATE heartbeat', { execute }));
    };
    const background = new Map([[signature('UPDATE heartbeat'), new Set(['ok'])]]);
    await expectObstacle('turn', { B, app: triggered, profile: { background } }, end);
  },
);

it('is inconclusive after app.timeout if B sends nothing', async () => {
  const trial = new VirtualTrial({ A: work, B: never, app: { timeout: 500 } });
  await trial.holdA();
  await trial.start('B');
  await expect(trial.wait('B', 'stuck')).rejects.toMatchObject({
    problem: { code: 'timeout', message: expect.stringContaining('instance B') as string },
  });
  expect(performance.now()).toBe(510);
});
