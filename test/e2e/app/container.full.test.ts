import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { listJournals } from '../../../src/chaos/recovery/undo-journal.ts';
import { startFencepost } from '../../helpers/fencepost.ts';
import { until } from '../../helpers/until.ts';
import {
  allSavedText,
  expectExit,
  fixture,
  mailer,
  pidLog,
  scratchFolder,
  startTest,
} from './harness.ts';

const engine = (verb: string) => ['sh', fixture('engine.sh'), verb, '${container}'];

function inContainer(variants: string, changes: object = {}) {
  const state = scratchFolder();
  const { file, alive } = pidLog();
  const spec = mailer(variants, {
    app: {
      command: [...engine('run'), ...mailer(variants).app.command],
      container: {
        pause: engine('pause'),
        resume: engine('unpause'),
        stop: engine('rm'),
        ...changes,
      },
    },
    env: { ENGINE_STATE: state, PID_FILE: file, LEASE_MS: 60_000, API_TOKEN: 'mail-credential' },
  });
  return { spec, state, alive };
}

it('tests a container through the proxy address', async () => {
  const { spec, alive } = inContainer('log-secrets', { proxyAddress: '127.0.0.2' });
  const { trials, out } = await expectExit(0, spec, '--max-points', '1', '--max-pairs', '1');
  expect(trials[0]?.evidence).toContainEqual(
    expect.objectContaining({ source: 'container', holds: true }),
  );
  expect(allSavedText(out)).toContain('redis://127.0.0.2:');
  expect(allSavedText(out)).not.toContain('engine.sh');
  expect(await alive()).toEqual([]);
});

it.each([{ pause: 'true' }, { resume: 'false' }])('runs no trial with %o', async (changes) => {
  const { spec, alive } = inContainer('flag no-key', changes);
  expect(await expectExit(3, spec)).toMatchObject({ codes: ['pause-not-proven'], trials: [] });
  expect(await alive()).toEqual([]);
});

it('keeps a paused container in the journal after SIGKILL, until heal has stopped it', async () => {
  const { spec, state, alive } = inContainer('');
  const { child, ended, out } = startTest(spec, '--natural-expiry');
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
