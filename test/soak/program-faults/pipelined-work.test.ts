/** A program knows that its renewal was refused only once it has the reply. */
import { expect, it } from 'vitest';
import { expectExit, fixture, renewingClient } from '../../helpers/app-harness.ts';

function pipelinedWork(...variants: string[]) {
  const spec = renewingClient();
  const command = [process.execPath, fixture('pipelined-work.js'), ...variants];
  return { ...spec, app: { command, env: { LOCK_URL: '${lock.url}' } }, dependencies: {} };
}

const pauses = ['--fault', 'pause', '--max-pairs', '0'];

it.each(['one-write', 'two-writes'])('does not blame the client for %s', async (variant) => {
  const { answers } = await expectExit(0, pipelinedWork(variant), ...pauses);
  expect(answers).toMatchObject({
    client: { verdict: 'held' },
    lostLease: { verdict: 'violated', causes: [{ code: 'write-after-lease' }] },
  });
});

it('blames it for a pipeline that begins after the refusal', async () => {
  const spec = pipelinedWork('two-writes', 'ignores-refusal');
  const { answers } = await expectExit(1, spec, ...pauses);
  expect(answers?.client.causes).toMatchObject([{ code: 'ignored-failed-renewal' }]);
});
