/** Damage that a trial has seen fails the test, also if the trial left its plan. */
import { expect, it } from 'vitest';
import { expectExit, fixture, pointId } from '../../helpers/app-harness.ts';

it('finds a lost update although an unrelated write is repeated late', async () => {
  const spec = {
    version: 1,
    name: 'status-job',
    app: {
      command: [process.execPath, fixture('status-job.js')],
      env: { DATA_URL: '${data.url}' },
    },
    dependencies: { data: { type: 'redis' } },
    invariants: [{ serial: { name: 'same-as-serial', ignore: ['status'] } }],
  };
  const { findings } = await expectExit(
    1,
    spec,
    '--only',
    `overlap:${pointId('SET balance', 'data')}`,
  );
  expect(findings).toMatchObject([{ invariant: 'same-as-serial', need: 'no-fault' }]);
});

const redisValue = (name: string, key: string, value: string) => ({
  command: { name, run: [process.execPath, fixture('redis-get.js'), '${data.url}', key], value },
});

function charging(variants: string) {
  const inRedis = variants.includes('in-redis');
  const command = [process.execPath, fixture('impatient-charge.js'), ...variants.split(' ')];
  const env = { LOCK_URL: '${lock.url}', DATA_URL: '${data.url}' };
  return {
    version: 1,
    name: 'impatient-charge',
    app: { command, env: { ...env, ...(!inRedis && { PAY_URL: '${pay.url}' }) } },
    lock: { system: 'redis' },
    faults: ['overlap', 'slow-holder'],
    dependencies: { data: { type: 'redis' }, ...(!inRedis && { pay: { type: 'http' } }) },
    invariants: [
      inRedis
        ? redisValue('one-charge', 'charges', '1')
        : { 'at-most-once': { name: 'one-charge', on: 'pay', request: 'POST /charges' } },
    ],
    tolerate: [{ invariant: 'one-charge', fault: 'pause', reason: 'It has no fence.' }],
  };
}

it.each(['retries', 'retries in-redis'])(
  'finds a second charge after a timeout, although a pause is tolerated: %s',
  async (variants) => {
    const { findings } = await expectExit(1, charging(variants), '--fault', 'slow-holder');
    expect(findings).toMatchObject([
      { invariant: 'one-charge', actualFault: 'lose-reply', need: 'failed-request' },
    ]);
  },
);

it('does not take the work that a timeout has left undone for damage', async () => {
  const spec = { ...charging('in-redis'), faults: undefined };
  spec.invariants.push(redisValue('both-ran', 'runs', '2'));
  const ids = ['overlap', 'slow-holder'].map(
    (fault) => `${fault}:${pointId('INCR charges', 'data')}`,
  );
  const { trials, codes } = await expectExit(3, spec, '--only', ids.join());
  // The only problem is that --only requires a conclusive slow holder.
  expect(codes).toEqual(['point-not-reached']);
  const slow = trials.find(({ fault }) => fault === 'slow-holder');
  expect(slow).toMatchObject({ outcome: 'not-reached', violations: [] });
  expect(slow?.instances.map(({ name }) => name)).toEqual(['A', 'B']);
});
