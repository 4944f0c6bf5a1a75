import { expect, it, onTestFinished } from 'vitest';
import { exitCodes } from '../../../src/domain/errors.ts';
import { inContainer } from '../../e2e/app/engine.ts';
import { expectExit, startTest } from '../../e2e/app/harness.ts';

it.each(['pause', 'crash'])('finds a violation in a container under %s', async (fault) => {
  const { spec, alive } = inContainer('flag no-key');
  Object.assign(spec.app.env, { LEASE_MS: 3000 });
  const report = await expectExit(1, spec, '--fault', fault, '--fail-fast');
  expect(report).toMatchObject({ findings: [{ invariant: 'one-mail' }], problems: [] });
  expect(await alive()).toEqual([]);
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
  const { code, stderr } = await startTest(spec).ended;
  expect(code, stderr).toBe(exitCodes.undo);
  expect(stderr).toContain('cannot stop container');
});
