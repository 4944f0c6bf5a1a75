import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { listJournals } from '../../../src/chaos/recovery/undo-journal.ts';
import { startFencepost } from '../../helpers/fencepost.ts';
import { until } from '../../helpers/until.ts';
import { inContainer } from '../../e2e/app/engine.ts';
import { allSavedText, expectExit, startTest } from '../../helpers/app-harness.ts';
import { exitCodes } from '../../../src/base/domain/errors.ts';

it('tests a container through the proxy address', async () => {
  const { spec, alive } = inContainer('log-secrets', { proxyAddress: '127.0.0.2' });
  const { trials, out } = await expectExit(
    0,
    spec,
    '--no-isolation',
    '--max-points',
    '1',
    '--max-pairs',
    '1',
  );
  expect(trials[0]?.evidence).toContainEqual(
    expect.objectContaining({ source: 'container', holds: true }),
  );
  expect(allSavedText(out)).toContain('redis://127.0.0.2:');
  // The fingerprint names the script, but the arguments of a command may be secret.
  expect(allSavedText(out)).not.toMatch(/engine\.sh[\s\\",]+(?:run|pause|unpause|rm)\b/);
  expect(await alive()).toEqual([]);
});

it.each([{ pause: 'true' }, { resume: 'false' }])('runs no trial with %o', async (changes) => {
  const { spec, alive } = inContainer('flag no-key', changes);
  expect(await expectExit(3, spec, '--no-isolation')).toMatchObject({
    codes: ['pause-not-proven'],
    trials: [],
  });
  expect(await alive()).toEqual([]);
});

it('keeps a paused container in the journal after SIGKILL, until heal has stopped it', async () => {
  const { spec, state, alive } = inContainer('');
  const { child, ended, out } = startTest(spec, '--no-isolation', '--natural-expiry');
  const env = { XDG_STATE_HOME: join(out, '../state') };
  await until('the container is paused', async () =>
    (await alive()).some((one) => one.state === 'T'),
  );
  writeFileSync(join(state, 'down'), '');
  child.kill('SIGKILL');
  await ended;
  await until('the watchdog has undone the rest', () => listJournals(env)[0]?.pending.length === 1);
  expect(readFileSync(listJournals(env)[0]?.file ?? '', 'utf8')).not.toContain('mail-credential');
  expect(await alive()).toMatchObject([{ state: 'T' }]);
  rmSync(join(state, 'down'));
  expect((await startFencepost(['heal'], env).ended).code).toBe(0);
  await until('the container is gone', async () => (await alive()).length === 0);
  expect(listJournals(env)).toEqual([]);
});

it('reports a stop command that has no effect', async () => {
  const { spec, alive } = inContainer('serve', { stop: 'true' });
  onTestFinished(async () => {
    for (const { pid } of await alive()) process.kill(pid, 'SIGKILL');
  });
  Object.assign(spec.app, {
    mode: 'service',
    trigger: { http: 'http://127.0.0.1:${port}/', method: 'POST' },
  });
  const { code, stderr } = await startTest(spec, '--no-isolation').ended;
  expect(code, stderr).toBe(exitCodes.undo);
  expect(stderr).toContain('cannot stop container');
});

it('runs no container unless isolation is switched off', async () => {
  const { spec, alive } = inContainer('');
  const { code, stderr } = await startTest(spec).ended;
  expect([code, stderr, await alive()]).toEqual([5, expect.stringContaining('--no-isolation'), []]);
});
