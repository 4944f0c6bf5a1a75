import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { fixture, mailer } from '../../helpers/app-harness.ts';
import { savedProject, slowStep } from './saved-project.ts';

it('a second test loads the data of "prepare", and says so', async () => {
  const redis = `node -e "const r = new (require('ioredis'))(process.env.LOCK_URL); r.incr('seeds').then((n) => process.exit(n === +process.argv[1] ? 0 : 1))"`;
  const spec = mailer('', {
    prepare: [slowStep, `${redis} 1`],
    prepareInputs: [fixture('mailer.js')],
    setup: [`${redis} 2`],
  });
  const { run, stepRuns } = savedProject({ 'fencepost.app.yaml': stringify(spec) });
  const { code, stdout, stderr } = await run(
    'fencepost test --lab --list >/dev/null && fencepost test --lab --list',
  );
  expect(code, stdout + stderr).toBe(0);
  expect(stdout).toContain('--refresh-data');
  expect(stepRuns()).toBe(1);
});

it('fast steps run once for all sets of servers', async () => {
  const spec = mailer('', { prepare: ['echo >> steps.log'] });
  const { run, stepRuns } = savedProject({ 'fencepost.app.yaml': stringify(spec) });
  const { code, stdout, stderr } = await run(
    'fencepost test --lab --jobs 2 --fault overlap --max-pairs 0',
  );
  expect(code, stdout + stderr).toBe(0);
  expect(stepRuns()).toBe(1);
});
