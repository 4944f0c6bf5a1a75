/** When an instance counts as finished. Each request takes 1 ms, and silence is checked every 5 ms. */
import { expect, it } from 'vitest';
import { KnownEnds } from '../../../../src/app-test/testbed/known-ends.ts';
import { acquire, renew, signature } from './fake-program.ts';
import { sleep } from '../../../helpers/virtual-clock.ts';
import {
  before,
  looping,
  triggered,
  VirtualTrial,
  work,
  write,
  type ProgramScript,
  type TrialSetup,
} from './virtual-trial.ts';

async function expectFinishedAt(atMs: number, setup: TrialSetup): Promise<void> {
  const trial = new VirtualTrial(setup);
  await trial.start('A');
  await trial.decide('A', 'finished', atMs);
}

function repeating(script: ProgramScript, everyMs: number): ProgramScript {
  return async (program) => {
    for (;;) await script(program).then(() => sleep(everyMs));
  };
}

/** The trigger returns at once, and the work follows. */
function inBackground(script: ProgramScript): ProgramScript {
  return (program) => Promise.resolve(void script(program));
}

it('waits for a job to exit, however long it is silent', async () => {
  const A: ProgramScript = async (program) => {
    await work(program).then(() => sleep(2500));
    program.exit();
  };
  await expectFinishedAt(2505, { A });
});

it.each([
  [write, 505],
  ['SELECT stock', 100],
])('with "%s" unanswered at its exit, a job has finished at %i ms', async (text, atMs) => {
  const A: ProgramScript = async (program) => {
    void program.send(text, { execute: () => sleep(500).then(() => ({})) });
    await sleep(2);
    program.exit();
  };
  await expectFinishedAt(atMs, { A });
});

it.each([
  [{ triggerWaits: true }, 105],
  [{ triggerWaits: true, tailMs: 200 }, 505],
  ['first-run', 1005],
] as const)('with the profile %j, a service has finished at %i ms', async (profile, atMs) => {
  await expectFinishedAt(atMs, { A: work, app: triggered, profile });
});

it('waits for the release if the trigger returns before the work', async () => {
  const A = inBackground(async (program) => {
    await program.tryLock();
    await sleep(2500);
    await program.unlock();
  });
  await expectFinishedAt(2605, { A, app: triggered });
});

it('gives up on the release 2 s after a trigger that waits for the work has returned', async () => {
  const A: ProgramScript = (program) => program.tryLock();
  await expectFinishedAt(2005, { A, app: triggered, profile: { triggerWaits: true } });
});

it('waits 4 s in the first run for a service that has written without a lock', async () => {
  const A: ProgramScript = (program) => program.send(write);
  await expectFinishedAt(4005, { A, app: triggered, profile: 'first-run' });
});

it.each([
  ['SELECT 1', 155],
  ['UPDATE heartbeat', 2155],
])('a service that repeats "%s" after its work has finished at %i ms', async (text, atMs) => {
  // Only the first two are progress. The second is answered at 55 ms.
  const timer = inBackground(repeating((program) => program.send(text), 50));
  const A: ProgramScript = (program) => work(program).then(() => timer(program));
  await expectFinishedAt(atMs, { A, app: triggered });
});

it('stops a looping service before the acquire that exceeds app.rounds', async () => {
  const trial = new VirtualTrial({ A: repeating(work, 20), app: { ...looping, rounds: 2 } });
  await trial.start('A');
  const { A } = await trial.decide('A', 'finished', 150);
  expect(A.requests.filter(({ text }) => text === write)).toHaveLength(2);
  expect(A.requests.at(-1)).toMatchObject({ text: acquire, arrivedMs: 46, sentMs: undefined });
});

it.each([
  [true, 155],
  [false, 2055],
])(
  'with isFaultFree %s, a worker whose polls find nothing has finished at %i ms',
  async (isFaultFree, atMs) => {
    const trial = new VirtualTrial({
      A: repeating((one) => one.send(acquire, { effect: 'read' }), 50),
      app: looping,
    });
    trial.executor.completion.watch.isFaultFree = isFaultFree;
    await trial.start('A');
    await trial.decide('A', 'finished', atMs);
  },
);

it.each([
  ['sends', 2400, 4405],
  ['never sends', 60_000, 3255],
])('waits for a leader that %s its usual renewal', async (_, renewsAfterMs, atMs) => {
  const A: ProgramScript = async (program) => {
    await program.tryLock();
    await sleep(renewsAfterMs);
    await program.renew(60_000);
  };
  const recurring = [signature(renew)];
  const routine = {
    once: [],
    recurring,
    periodMs: 1000,
    rarestMs: 1000,
    gapMs: 1000,
    boundaries: [],
    polls: [],
  };
  await expectFinishedAt(atMs, { A, app: looping, profile: { releases: [], routine } });
});

it('lets the loop of a leader go on after a fault at a slower timer', async () => {
  const heartbeat = 'UPDATE heartbeat';
  const A: ProgramScript = async (program) => {
    await program.tryLock();
    void repeating((one) => one.send(write), 100)(program);
    await sleep(1000);
    await program.send(heartbeat);
  };
  const recurring = [signature(write)];
  const times = { periodMs: 100, rarestMs: 1000, gapMs: 100 };
  const routine = { ...times, once: [], recurring, boundaries: recurring, polls: [] };
  const trial = new VirtualTrial({ A, app: looping, profile: { releases: [], routine } });
  const { id, channel, request } = before(heartbeat).point;
  const point = { id, channel, request, occurrence: 1, writes: true };
  const sentWrites = () =>
    trial.executor.exchanges.filter((one) => one.request.text === write && one.sentMs).length;
  await trial.start('A', { point, at: 'reply' });
  await trial.wait('A', 'point');
  expect(sentWrites()).toBe(2);
  await trial.apply({ type: 'lose-reply', instance: 'A' });
  await trial.advanceTo(2000);
  expect(sentWrites()).toBe(4);
});

it.each([
  [500, 505],
  [9000, 2105],
])('waits for a service that needs a processor for %i ms after its answer', async (forMs, atMs) => {
  const A: ProgramScript = async (program) => {
    await work(program);
    program.isStarved = true;
    void sleep(forMs).then(() => (program.isStarved = false));
  };
  await expectFinishedAt(atMs, { A, app: triggered, profile: { triggerWaits: true } });
});

it.each([
  ['a new path', undefined, false, 2005],
  ['a known path', true, false, 105],
  ['a known path in a confirmation', true, true, 2005],
])('ends a trial on %s', async (_, ends, waitsInFull, atMs) => {
  const knownEnds = Object.assign(new KnownEnds(), { endsAfter: () => ends });
  const trial = new VirtualTrial({
    A: work,
    app: triggered,
    profile: { triggerWaits: true },
    knownEnds,
  });
  trial.executor.completion.waitsInFull = waitsInFull;
  await trial.start('A');
  await trial.decide('A', 'end', atMs);
});

it('needs one full wait for each path, however many trials take it', async () => {
  const knownEnds = new KnownEnds();
  const longer: ProgramScript = (program) => work(program).then(() => program.send('SELECT 1'));
  const fullWaits = [];
  for (const A of [work, work, longer, work, longer]) {
    const trial = new VirtualTrial({
      A,
      app: triggered,
      profile: { triggerWaits: true },
      knownEnds,
    });
    await trial.start('A');
    await trial.wait('A', 'end');
    fullWaits.push(Number(!trial.executor.completion.hasSkippedWait));
  }
  expect(fullWaits).toEqual([1, 0, 1, 0, 0]);
});

it('does not take a timer in the first run for late work, which would need the full wait', async () => {
  const knownEnds = new KnownEnds();
  const timer = inBackground((program) => sleep(500).then(() => program.send('SELECT 1')));
  const first = new VirtualTrial({
    A: (program) => work(program).then(() => timer(program)),
    app: triggered,
    profile: 'first-run',
    knownEnds,
  });
  await first.start('A');
  await first.wait('A', 'end');
  const fullWaits = [];
  for (const A of [work, work]) {
    const profile = { triggerWaits: true };
    const trial = new VirtualTrial({ A, app: triggered, profile, knownEnds });
    await trial.start('A');
    await trial.wait('A', 'end');
    fullWaits.push(Number(!trial.executor.completion.hasSkippedWait));
  }
  expect(fullWaits).toEqual([1, 0]);
});

it('forwards the heartbeats of a worker whose work is suspended', async () => {
  const A: ProgramScript = async (program) => {
    await program.send('UPDATE claim');
    void sleep(500).then(() => repeating((one) => one.send('UPDATE heartbeat'), 500)(program));
    await sleep(50).then(() => program.send(write));
  };
  const trial = new VirtualTrial({ A });
  await trial.start('A');
  await trial.advanceTo(20);
  await trial.apply({ type: 'suspend', instance: 'A', what: 'work' });
  await trial.advanceTo(1200);
  const sent = trial.executor.exchangesOf('A').filter(({ sentMs }) => sentMs !== undefined);
  expect(sent.map(({ request }) => request.text)).toEqual([
    'UPDATE claim',
    'UPDATE heartbeat',
    'UPDATE heartbeat',
  ]);
});
