/** The bugs that need no lost lease. The Python programs require the packages in docs/contributing/testing.md. */
import { expect, it } from 'vitest';
import { example, expectExit, fixture, racer } from '../../helpers/app-harness.ts';
import { fewPairs, isFullSoak } from '../size.ts';

const service = { mode: 'service', trigger: { http: 'http://127.0.0.1:${port}/', method: 'POST' } };
const asB = (variants: string) => ({ app: { b: { command: racer(variants).app.command } } });

/** Requires the violation, and that its replay command reproduces it. */
async function expectCause(spec: object | string, cause: string, ...args: string[]) {
  const { findings } = await expectExit(1, spec, ...args);
  const finding = findings.find((one) => one.cause?.code === cause);
  expect(finding, JSON.stringify(findings)).toBeDefined();
  for (let round = 0; round < (isFullSoak ? 3 : 1); round += 1) {
    const replay = await expectExit(1, spec, '--only', finding?.trial ?? '');
    expect(replay.findings).toContainEqual(
      expect.objectContaining({ invariant: finding?.invariant, cause: finding?.cause }),
    );
  }
}

it.each([
  ['get-then-set', 'overlap', 'acquire-not-atomic', {}],
  ['waits ignore-busy', 'overlap', 'ignored-failed-acquire', {}],
  ['serve shared-token', 'overlap', 'shared-owner', { app: service }],
  ['', 'overlap', 'different-locks', asB('other-key')],
  ['', 'overlap', 'no-lock', asB('no-lock')],
  ['fail-open', 'error', 'continued-after-error', {}],
  ['blind-shutdown key', 'stop', 'unchecked-release', { env: { LEASE_MS: 3000 } }],
])('racer.js "%s" under %s has the cause %s', async (variants, fault, cause, changes) => {
  await expectCause(racer(variants, changes), cause, '--fault', fault);
});

it.each([
  ['key', {}],
  ['key waits', {}],
  ['key serve waits', { app: service }],
])('racer.js "%s" passes every fault on an instance', async (variants, changes) => {
  await expectExit(
    0,
    racer(variants, changes),
    '--fault',
    'overlap,error,pause,crash,stop',
    ...fewPairs,
  );
});

it.each([
  ['lock.name is never taken', { name: 'lock:unknown' }, ['--fault', 'overlap']],
  ['pause needs a lock', {}, []],
])('a program without a lock cannot pass if %s', async (_, lock, args) => {
  const spec = racer('no-lock key', { lock: { system: 'redis', ...lock } });
  expect((await expectExit(3, spec, ...args)).codes).toEqual(['lock-not-taken']);
});

it('does not take workers that skip a busy partition for a deadlock', async () => {
  const worker = (...order: string[]) => [process.execPath, fixture('partitions.js'), ...order];
  const spec = racer('', {
    app: { command: worker('1', '2'), b: { command: worker('2', '1') } },
    dependencies: {},
    env: { MAIL_URL: '' },
    invariants: [{ serial: { name: 'lock-only', ignore: ['*'] } }],
  });
  const { verdicts } = await expectExit(0, spec, '--fault', 'overlap', '--max-pairs', '8');
  expect(verdicts).toContainEqual(
    expect.objectContaining({ invariant: 'no-deadlock', verdict: 'held' }),
  );
});

it.each([
  ['wallet-service', 'commit-after-release'],
  ['transfer-job', 'lock-order'],
  ['reminder-job', 'release-skipped'],
])('the example %s has the cause %s, and its fix passes', async (name, cause) => {
  await expectCause(example(`${name}/faulty`), cause, '--fail-fast');
  await expectExit(0, example(`${name}/fixed`), ...fewPairs);
});
