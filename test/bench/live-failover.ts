/** Benchmarks one live `lose-primary` against a plain script that loses the same lock. */
import { join } from 'node:path';
import { untilTrue } from '../../src/base/platform/until-true.ts';
import { startStaging, type Staging } from '../helpers/staging.ts';
import { compare, type Bench, type Build, type Contestant, type Sample } from './bench.ts';
import { fencepost, measure } from './child.ts';

export const scriptedFailover: Contestant = {
  name: 'a plain script',
  measure: () => onNewCluster(byScript),
};

export const liveFailover: Bench = {
  name: 'live-failover',
  about: 'run primary-lost-unreplicated on a live Sentinel, beside a script of the same failover',
  run: (options) =>
    compare(
      'live-failover',
      scriptedFailover,
      [
        {
          name: 'run --context',
          measure: (build) => onNewCluster((staging) => byRun(staging, build)),
        },
      ],
      options,
    ),
};

async function onNewCluster(work: (staging: Staging) => Promise<Sample>): Promise<Sample> {
  const staging = await startStaging('sentinel', { aof: false });
  try {
    await staging.permit();
    return await work(staging);
  } finally {
    await staging.stop();
  }
}

function byRun(staging: Staging, build: Build): Promise<Sample> {
  const context = [
    '--config',
    staging.writeConfig(),
    '--context',
    'staging',
    '--out',
    join(staging.folder, 'runs'),
  ];
  const args = ['run', 'primary-lost-unreplicated', '--allow', 'lose-primary', ...context];
  return measure({ ...fencepost(build, args), env: staging.env });
}

async function byScript(staging: Staging): Promise<Sample> {
  const startedMs = performance.now();
  const onReplicas = (action: 'freeze' | 'thaw') =>
    Promise.all(['r2', 'r3'].map((name) => staging.act(action, name)));
  const until = async (isDone: () => Promise<boolean>) => {
    if (!(await untilTrue(isDone, 120_000, undefined, 100)))
      throw new Error('Sentinel did not recover');
  };
  await onReplicas('freeze');
  await staging.admin(['CLIENT', 'KILL', 'TYPE', 'replica'], 'r1');
  await staging.admin(['SET', 'lock', 'A', 'NX'], 'r1');
  await staging.act('kill', 'r1');
  await onReplicas('thaw');
  await until(async () => (await staging.primaries()).length === 1);
  if ((await staging.admin(['SET', 'lock', 'B', 'NX'])) !== 'OK')
    throw new Error('the lock was not lost');
  await staging.act('start', 'r1');
  await until(() => staging.isWhole());
  return { ms: performance.now() - startedMs };
}
