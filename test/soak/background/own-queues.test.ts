/** `app.enqueue` and the drain work for queues that fencepost does not know: a list, a stream and a table. */
import { describe, expect, it } from 'vitest';
import { causesOf, keptTrials, ownQueue } from '../../e2e/app/background-work.ts';
import { expectExit } from '../../helpers/app-harness.ts';

const singles = ['--max-pairs', '0', '--jobs', '1'];

describe.each(['list', 'stream', 'sql'])('a queue in a %s', (queue) => {
  it('is violated by a pause', async () => {
    const report = await expectExit(1, ownQueue(queue), '--fail-fast');
    expect(report.trials[0]).toMatchObject({ fault: 'pause' });
    expect(causesOf(report)).toEqual(['write-after-lease']);
  });

  it('passes once it is fixed, in kept processes', async () => {
    const spec = ownQueue(`${queue} fixed`);
    const report = await expectExit(0, spec, '--fault', 'overlap,pause', ...singles);
    expect(report.trials.filter(({ point }) => point.request.includes('todo'))).toEqual([]);
    expect(keptTrials(report)).not.toEqual([]);
  });
});

describe.each(['list', 'sql'])('a retry in a %s', (queue) => {
  it('is awaited before the data is judged', async () => {
    const spec = ownQueue(`${queue} deposit retry`, '${task}', 20);
    const report = await expectExit(0, spec, '--fault', 'overlap', ...singles);
    expect(report.trials.filter(({ outcome }) => outcome !== 'passed')).toEqual([]);
  });

  it('makes the trial inconclusive if it is too late, and is named', async () => {
    const spec = ownQueue(`${queue} deposit retry`, '${task}', 20);
    Object.assign(spec.app, { timeout: '6s', env: { ...spec.app.env, RETRY_MS: 600_000 } });
    const { problems } = await expectExit(3, spec, '--fault', 'overlap', ...singles);
    expect(problems[0]?.code).toBe('not-drained');
    expect(problems[0]?.message).toContain(queue === 'sql' ? 'todo (status = new' : 'later');
  });
});

describe.each(['list', 'sql'])('a delayed follow-up in a %s', (queue) => {
  it('is counted, so that a second one is a violation', async () => {
    const spec = ownQueue(`${queue} later`);
    const { findings } = await expectExit(1, spec, '--fault', 'pause', '--fail-fast');
    expect(findings.map(({ invariant }) => invariant)).toEqual(['same-as-serial']);
    expect(findings[0]?.values).toMatchObject([
      { table: `${queue === 'sql' ? 'todo' : 'later'}.(tasks)`, serial: '+1', concurrent: '+2' },
    ]);
  });

  it('is not awaited', async () => {
    const report = await expectExit(
      0,
      ownQueue(`${queue} later`),
      '--fault',
      'overlap',
      ...singles,
    );
    expect(report.trials.filter(({ outcome }) => outcome === 'inconclusive')).toEqual([]);
  });
});

it('passes a worker that sends no request for a task that it remembers', async () => {
  const spec = ownQueue('list fixed remember');
  const { trials } = await expectExit(0, spec, '--fault', 'overlap', ...singles);
  expect(trials.find(({ variant }) => variant === 'same-process')?.outcome).toBe('passed');
});

function withoutLock({ lock, dependencies, ...spec }: ReturnType<typeof ownQueue>): object {
  const redis = { type: lock.system };
  const text = JSON.stringify({ ...spec, dependencies: { ...dependencies, redis } });
  return JSON.parse(text.replaceAll('${lock.url}', '${redis.url}')) as object;
}

it('pauses a worker whose lock is in a dependency', async () => {
  const report = await expectExit(1, withoutLock(ownQueue('list')), '--fail-fast');
  expect(report.trials[0]).toMatchObject({ fault: 'pause' });
  expect(causesOf(report)).toEqual(['write-after-lease']);
});

describe('a worker without a lock', () => {
  it('is violated by a race between two tasks', async () => {
    const file = withoutLock(ownQueue('list no-lock'));
    expect(causesOf(await expectExit(1, file, '--fail-fast'))).toEqual(['no-lock']);
  });

  it('is violated if its queue delivers a slow task again', async () => {
    const spec = ownQueue('sql no-lock deposit redeliver', '${task}', 20);
    Object.assign(spec.app, { takeover: '3s' });
    const { trials } = await expectExit(1, withoutLock(spec), '--fail-fast', ...singles);
    const violated = trials.find(({ outcome }) => outcome === 'violated');
    expect(violated?.id).toMatch(/:3000ms$/);
    expect(violated?.violations[0]?.cause?.code).toBe('task-redelivered');
  });
});

it('exits 3 after the baselines if B gets no task', async () => {
  const spec = ownQueue('list fixed');
  const enqueue = `test \${task} = 2 || ${spec.app.enqueue.join(' ')}`;
  const report = await expectExit(3, { ...spec, app: { ...spec.app, enqueue } });
  expect(report).toMatchObject({ codes: ['no-work'], trials: [] });
});

it('reports a command that fails', async () => {
  const spec = ownQueue('list');
  const report = await expectExit(3, { ...spec, app: { ...spec.app, enqueue: 'exit 9' } });
  expect(report.codes).toEqual(['setup-failed']);
});
