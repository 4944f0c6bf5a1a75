/** How leases end, and when holding an instance becomes a fault. A acquires at 1 ms, and is held at 5 ms. */
import { expect, it } from 'vitest';
import { observedViolations } from '../../../../src/app-test/verdict/observations.ts';
import { disturbanceOf } from '../../../../src/app-test/engine/disturbance.ts';
import { sleep } from '../../../helpers/virtual-clock.ts';
import {
  looping,
  VirtualTrial,
  work,
  write,
  type ProgramScript,
  type TrialSetup,
} from './virtual-trial.ts';

const expire = { type: 'expire', instance: 'A', situation: 'was paused', beforeB: true } as const;
const check = { type: 'check', instance: 'B', when: 'during' } as const;
const deliver = { type: 'deliver', instance: 'A' } as const;

async function heldWithLease(leaseMs: number, setup?: Partial<TrialSetup>): Promise<VirtualTrial> {
  const A: ProgramScript = async (program) => {
    await program.tryLock(leaseMs);
    await program.send(write);
    await program.unlock();
  };
  const trial = new VirtualTrial({ A, B: work, ...setup });
  await trial.holdA();
  return trial;
}

it.each([
  [false, 'shortened', 5],
  [true, 'natural', 1010],
])(
  'with naturalExpiry %s, a lease of 1 s ends as %s at %i ms',
  async (naturalExpiry, how, atMs) => {
    const trial = await heldWithLease(1000, { naturalExpiry });
    expect(await trial.apply(expire)).toMatchObject({ atMs, A: { locks: [] } });
    expect(trial.executor.expiry).toBe(how);
  },
);

it('is inconclusive if a lease outlasts its length by 10 s', async () => {
  const trial = await heldWithLease(1000, { naturalExpiry: true });
  void sleep(500).then(() => trial.server.keys.set('lock', { token: 'A', untilMs: 20_000 }));
  await expect(trial.apply(expire)).rejects.toMatchObject({ problem: { code: 'lease-not-ended' } });
  expect(performance.now()).toBe(11_090);
});

it.each([
  [990, 'shortened'],
  [1010, 'natural'],
])('counts a lease of 1 s that B takes over at %i ms as %s', async (startMs, expiry) => {
  const trial = await heldWithLease(1000);
  await trial.apply(expire);
  await trial.advanceTo(startMs);
  await trial.start('B');
  await trial.wait('B', 'takeover');
  expect(await trial.apply(check)).toMatchObject({ takeoverMs: startMs + 1 });
  expect(trial.executor.expiry).toBe(expiry);
});

it.each<[string, ProgramScript, string[]]>([
  ['asks for it in vain', work, ['lock-expires']],
  ['does not ask for it', (program) => program.send('SELECT stock'), []],
])('judges a lock without expiry after B %s', async (_, B, violated) => {
  const trial = await heldWithLease(Infinity, { B });
  expect(await trial.apply(expire)).toMatchObject({ atMs: 5, unexpired: undefined });
  await trial.start('B');
  await trial.wait('B', 'stuck', 250);
  await trial.apply(check);
  expect(observedViolations(trial.record()).map(({ invariant }) => invariant)).toEqual(violated);
});

it.each([
  [1000, 0, 760],
  [1000, 100, 680],
  [1000, 900, 510],
  [10_000, 0, 8036],
])(
  'resumes A, with a lease of %i ms and work of %i ms, at %i ms',
  async (leaseMs, sectionMs, atMs) => {
    const trial = await heldWithLease(leaseMs, { profile: { sectionMs } });
    await trial.advanceTo(leaseMs * 0.75 - 745);
    await trial.start('B');
    const state = await trial.wait('B', 'gives-up');
    expect(state).toMatchObject({ atMs, B: { blockedBy: { kind: 'lease' } } });
  },
);

it('lets a held instance renew its lease, so that B has time to give up', async () => {
  const A: ProgramScript = async (program) => {
    await program.tryLock(400);
    void program.send(write);
    for (;;) await sleep(100).then(() => program.renew(400));
  };
  const trial = await heldWithLease(400, { A });
  await trial.apply({ type: 'suspend', instance: 'A', what: 'work' });
  await trial.start('B');
  expect(await trial.wait('B', 'gives-up', 1000)).toMatchObject({ timedOut: true, atMs: 1010 });
});

it.each([
  [900, undefined],
  [1100, 'the lease of A expired while it was working'],
])(
  'after a hold until %i ms of a lease of 1 s, the disturbance is: %s',
  async (untilMs, reason) => {
    const trial = await heldWithLease(1000);
    await trial.wait('A', 'unlocked', untilMs);
    await trial.advanceTo(untilMs + 20);
    await trial.apply(deliver);
    await trial.advanceTo(untilMs + 30);
    expect(disturbanceOf(trial.executor)?.note).toBe(reason);
  },
);

it.each([
  [400, undefined],
  [401, 'A stopped waiting for its delayed request'],
])('if A releases %i ms into a hold, the disturbance is: %s', async (afterMs, reason) => {
  const A: ProgramScript = async (program) => {
    await program.tryLock();
    await Promise.race([program.send(write), sleep(afterMs)]);
    await program.unlock();
  };
  const trial = await heldWithLease(60_000, { A });
  await trial.advanceTo(1000);
  await trial.apply(deliver);
  expect(disturbanceOf(trial.executor)?.note).toBe(reason);
});

it.each([
  [1, true],
  [0, false],
])('if A exits with %i during a hold, its timeout is observed: %s', async (code, isObserved) => {
  const A: ProgramScript = async (program) => {
    await program.tryLock();
    await Promise.race([program.send(write), sleep(600)]);
    await program.unlock();
    program.exit();
    program.exitCode = code;
  };
  const trial = await heldWithLease(60_000, { A });
  await trial.advanceTo(1000);
  await trial.apply(deliver);
  expect(disturbanceOf(trial.executor)).toMatchObject({ fault: 'lose-reply', isObserved });
});

it.each([
  [700, false, 710, 11_402],
  [60_000, true, 1010, 0],
])(
  'limits later waits by a takeover that needs %i ms',
  async (needsMs, timedOut, atMs, limitMs) => {
    const B: ProgramScript = (program) => sleep(needsMs).then(() => work(program));
    const trial = await heldWithLease(60_000, { B, app: { ...looping, takeover: 1000 } });
    await trial.apply(expire);
    await trial.start('B');
    expect(await trial.wait('B', 'takeover')).toMatchObject({ timedOut, atMs });
    expect(trial.takeovers.limitMs()).toBe(limitMs);
  },
);

it.each([
  [2000, [], true],
  [500, [], false],
  [2000, ['SELECT stock'], false],
])(
  'if B stands by for %i ms, sends %j and fails, that is a disturbance: %s',
  async (forMs, later, expected) => {
    const B: ProgramScript = async (program) => {
      await program.send('BEGIN', {
        sql: { verbs: [], calls: [], tables: [], control: 'begin' } as never,
      });
      for (const text of later) await program.send(text);
      program.exit();
      program.exitCode = 1;
    };
    const trial = new VirtualTrial({ A: work, B });
    await trial.apply({ type: 'start', instance: 'B', standby: true });
    await trial.advanceTo(forMs);
    await trial.apply({ type: 'deliver', instance: 'B' });
    await trial.advanceTo(forMs + 30);
    expect(disturbanceOf(trial.executor) !== undefined).toBe(expected);
  },
);
