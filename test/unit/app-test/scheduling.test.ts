import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { AppFile } from '../../../src/app-test/file/read.ts';
import type { TimingProfile } from '../../../src/app-test/instance/profile.ts';
import { parallelObstacle, reuseObstacle } from '../../../src/app-test/instance/sharing.ts';
import { deferred } from '../../../src/base/domain/deferred.ts';
import { TrialOrder } from '../../../src/app-test/sweep/trial-order.ts';
import { point, program } from './fake-executor.ts';
import { queueWith } from './fake-queue.ts';
import type { Ticket } from '../../../src/app-test/sweep/trial-queue.ts';
import { partial } from '../../helpers/partial.ts';

function queueOf(active: number) {
  const queue = queueWith({ active });
  const running = new Set<string>();
  const starts: string[] = [];
  const submit = (name: string, ticket: Ticket) =>
    queue.submit(ticket, async () => {
      starts.push([...running.add(name)].join('+'));
      for (let turn = 0; turn < 10; turn += 1) await setImmediate();
      running.delete(name);
      if (name === 'broken') throw new Error(name);
    });
  return { starts, submit };
}

it('runs urgent trials first, and then by fault and rank', async () => {
  const { starts, submit } = queueOf(1);
  await Promise.all([
    submit('pause', { fault: 'pause', rank: 0 }),
    submit('read', { fault: 'overlap', rank: 8 }),
    submit('write', { fault: 'overlap', rank: 0 }),
    submit('confirmation', { fault: 'pause', rank: -1 }),
  ]);
  expect(starts).toEqual(['confirmation', 'write', 'read', 'pause']);
});

it.each([
  [true, 'pause UPDATE,pause COMMIT,overlap SELECT,overlap UPDATE,pause SELECT'],
  [false, 'overlap SELECT,overlap UPDATE,pause UPDATE,pause COMMIT,pause SELECT'],
])('with likeliestFirst %s, the order is %s', async (likeliestFirst, expected) => {
  const { starts, submit } = queueOf(1);
  const order = new TrialOrder(program(), () => 0, { likeliestFirst, failFast: false });
  const names = [
    'overlap SELECT',
    'overlap UPDATE',
    'pause UPDATE',
    'pause COMMIT',
    'pause SELECT',
  ];
  await Promise.all(
    names.map((name) => {
      const [fault = '', request = ''] = name.split(' ');
      const plan = { fault, point: point(request, { writes: request !== 'SELECT' }) };
      return submit(name, order.ticketFor(plan));
    }),
  );
  expect(starts.join()).toBe(expected);
});

it('runs nothing beside a trial that must be alone', async () => {
  const { starts, submit } = queueOf(3);
  await Promise.all(
    ['a', 'b', 'alone', 'c', 'd'].map((name, rank) =>
      submit(name, { fault: 'overlap', rank, alone: name === 'alone' }),
    ),
  );
  expect(starts).toEqual(['a', 'a+b', 'alone', 'c', 'c+d']);
});

it('runs an idle trial on a further set, and only a trial that must be alone waits for it', async () => {
  const queue = queueWith({ delay: 1 });
  const [hasBegun, lastHasRun] = [deferred<undefined>(), deferred<undefined>()];
  const ends: string[] = [];
  const submit = (name: string, rank: number, more: Partial<Ticket> = {}) =>
    queue.submit({ fault: 'overlap', rank, ...more }, async (_, { hadCompany }) => {
      if (name === 'idle') hasBegun.resolve(undefined);
      await (name === 'idle' ? lastHasRun : hasBegun).promise;
      ends.push(`${name}${hadCompany() ? ', with company' : ''}`);
      if (name === 'last') lastHasRun.resolve(undefined);
    });
  await Promise.all([
    submit('idle', 0, { waits: 'delay' }),
    submit('alone', 1, { alone: true }),
    submit('last', 2),
  ]);
  expect(ends).toEqual(['last, with company', 'idle, with company', 'alone']);
});

it('begins a delay of a later stage only after the single trials and their repetitions', async () => {
  const queue = queueWith({ delay: 1 });
  const delayHasBegun = deferred<undefined>();
  const events: string[] = [];
  const submit = (name: string, more: Partial<Ticket>) =>
    queue.submit({ fault: 'overlap', rank: 0, stage: 2, ...more }, async () => {
      if (name === 'delay') delayHasBegun.resolve(undefined);
      else if (name === 'pair') await delayHasBegun.promise;
      else for (let turn = 0; turn < 10; turn += 1) await setImmediate();
      events.push(name);
    });
  await Promise.all([
    submit('delay', { stage: 3, waits: 'delay' }),
    submit('pair', { isPair: true }),
    submit('single', {}).then(() => submit('repetition', { stage: 0, rank: -1, alone: true })),
  ]);
  expect(events).toEqual(['single', 'repetition', 'delay', 'pair']);
});

it('begins one real pause beside the active trial, and the next when that waits', async () => {
  const queue = queueWith({ pause: 2 });
  const bothWait = deferred<undefined>();
  const events: string[] = [];
  const ordinary = queue.submit({ fault: 'overlap', rank: 0 }, () => bothWait.promise);
  const submit = (name: string, rank: number) =>
    queue.submit({ fault: 'pause', rank, waits: 'pause' }, async (set, { pause }) => {
      events.push(`${name} begins on set ${set}`);
      for (let turn = 0; turn < 10; turn += 1) await setImmediate();
      events.push(`${name} waits`);
      if (name === 'b') bothWait.resolve(undefined);
      await pause(bothWait.promise);
    });
  await Promise.all([ordinary, ...['a', 'b'].map(submit)]);
  expect(events).toEqual(['a begins on set 1', 'a waits', 'b begins on set 2', 'b waits']);
});

it('gives a trial the set on which its fault ran last', async () => {
  const queue = queueWith({ active: 2 });
  const bothRun = deferred<undefined>();
  const setOf = (fault: string) =>
    queue.submit({ fault, rank: 0 }, async (set) => {
      if (fault === 'pause') bothRun.resolve(undefined);
      return bothRun.promise.then(() => set);
    });
  expect(await Promise.all(['overlap', 'pause'].map(setOf))).toEqual([0, 1]);
  for (const [set, fault] of ['overlap', 'pause'].entries()) expect(await setOf(fault)).toBe(set);
});

it.each([
  [false, 'slow-holder,overlap,overlap pair'],
  [true, 'overlap,slow-holder,overlap pair'],
])('with failFast %s, a long lease is waited out in the order %s', async (failFast, expected) => {
  const { starts, submit } = queueOf(1);
  const facts = program({ profile: { leaseMs: 30_000 }, maxRenewalLeaseMs: 60_000 });
  const order = new TrialOrder(facts, () => 0, { failFast });
  const update = point('UPDATE');
  await Promise.all([
    submit('overlap pair', order.ticketFor({ fault: 'overlap', point: update, pair: update })),
    submit('overlap', order.ticketFor({ fault: 'overlap', point: update })),
    submit('slow-holder', order.ticketFor({ fault: 'slow-holder', point: update })),
  ]);
  expect(starts.join()).toBe(expected);
});

it.each([
  [false, 'delay'],
  [true, undefined],
])('with failFast %s, the wait of a slow holder with a short lease is: %s', (failFast, waits) => {
  const facts = program({ guarded: new Set([point('UPDATE').id]) });
  const order = new TrialOrder(facts, () => 0, { failFast, overlapsShortWaits: true });
  expect(order.waitOf({ fault: 'slow-holder', point: point('UPDATE') })).toBe(waits);
});

it('starts nothing after a failure', async () => {
  const { starts, submit } = queueOf(1);
  const results = await Promise.allSettled(
    ['broken', 'next'].map((name, rank) => submit(name, { fault: 'overlap', rank })),
  );
  expect(results.map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  expect(starts).toEqual(['broken']);
});

const file = (parts: object) =>
  partial<AppFile>({
    app: { env: { PORT: '${port}' } },
    dependencies: {},
    setup: [],
    invariants: [],
    ...parts,
  });
const lab = { live: false, isIsolated: false, hasDirectConnections: false };
const resetsFile = { setup: [{ command: 'rm -f ledger.txt' }] };
const readsFile = { invariants: [{ command: { run: ['./count.sh'] } }] };

it.each([
  [{}, true],
  [{ setup: [{ sql: {} }, { command: 'redis-cli -u ${lock.url} RPUSH jobs 1' }] }, true],
  [{ invariants: [{ command: { run: 'redis-cli -u ${lock.url} GET done | grep 1' } }] }, true],
  [{ setup: [{ command: 'redis-cli -u ${lock.url} FLUSHALL && rm ledger.txt' }] }, false],
  [resetsFile, false],
  [readsFile, false],
  [{ dependencies: { db: { url: 'postgres://db.example/shop' } } }, false],
  [{ app: { env: { METRICS_PORT: '9100' } } }, false],
  [{ app: { command: ['serve', '--port', '8000'] } }, false],
  [{ app: { trigger: { http: 'http://localhost:3000/pay' } } }, false],
])('decides whether the trials of %j can run side by side', (parts, expected) => {
  expect(parallelObstacle(file(parts), lab) === undefined).toBe(expected);
});

it('lets private networks share the ports of the program, but not the URL of an invariant', () => {
  const isolated = { ...lab, isIsolated: true };
  expect(parallelObstacle(file({ app: { port: 8080 } }), isolated)).toBeUndefined();
  const invariants = [{ http: { url: 'http://localhost:3000/total' } }];
  expect(parallelObstacle(file({ invariants }), isolated)).toContain('fixed port');
});

it('runs one trial at a time on servers that are not temporary', () => {
  expect(parallelObstacle(file({}), { ...lab, live: true })).toBeDefined();
  expect(parallelObstacle(file({}), { ...lab, hasDirectConnections: true })).toBeDefined();
});

it('does not reuse a process whose files or start-up data are reset', () => {
  const profile = (writesAtStartup: boolean) => ({ writesAtStartup }) as TimingProfile;
  expect(reuseObstacle(file(resetsFile), profile(false))).toBeUndefined();
  expect(reuseObstacle(file({}), profile(true))).toBeUndefined();
  expect(reuseObstacle(file(resetsFile), profile(true))).toBeDefined();
  expect(reuseObstacle(file({ ...resetsFile, ...readsFile }), profile(false))).toBeDefined();
});
