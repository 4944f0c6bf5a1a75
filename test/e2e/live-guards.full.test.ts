/** Each guard of a live cluster refuses on its own, and no server is killed. */
import { expect, onTestFinished, test } from 'vitest';
import type { LiveFinding } from '../../src/chaos/live/permission.ts';
import { startOn } from '../helpers/live-runs.ts';
import { startStaging, type Staging, type StagingKind } from '../helpers/staging.ts';
import { workSystem } from '../../src/systems/sql/mysql/resource/work.ts';
import { inShell } from '../helpers/fencepost.ts';
import { startTestLab } from '../helpers/lab.ts';
import { labSpec } from '../helpers/servers.ts';
import { scratchFolder } from '../helpers/app-harness.ts';

type Objection = readonly [kind: StagingKind, arrange: (staging: Staging) => unknown];

const firstOnly = ({ target }: Staging) => target.replace(/,[^/?]*/, '');

/** A guard without an entry fails the type check. */
const objections: Record<LiveFinding['guard'], Objection> = {
  'permission-key': ['moving', (staging) => staging.permit(-1000)],
  'other-clients': [
    'etcd',
    (staging) => {
      staging.writeConfig({ chaos: 'allowed' });
      return staging.admin(['lease', 'grant', '600']);
    },
  ],
  'many-records': [
    'moving',
    (staging) => staging.admin(['EVAL', "for i = 1, 1001 do redis.call('SET', i, i) end", '0']),
  ],
  'production-name': [
    'zookeeper',
    async (staging) => {
      const until = new Date(Date.now() + 600_000).toISOString();
      await staging.admin(['create /prod']);
      await staging.admin([`create /prod/fencepost-chaos-until ${until}`]);
      staging.writeConfig({ target: staging.target.replace(/\/?\?/, '/prod?') });
    },
  ],
  'cluster-whole': [
    'etcd',
    (staging) => {
      staging.writeConfig({ recovery: '5s' });
      return staging.act('kill', 'e2');
    },
  ],
  membership: [
    'sentinel',
    (staging) => {
      staging.writeConfig({ target: firstOnly(staging), recovery: '5s' });
      return staging.admin(['ACL', 'SETUSER', 'fencepost', '-sentinel|sentinels'], 's1');
    },
  ],
  quorum: [
    'etcd',
    (staging) => {
      staging.writeConfig({ target: firstOnly(staging) });
      return staging.act('demote', 'e3');
    },
  ],
  'way-back': [
    'moving',
    (staging) => {
      staging.writeConfig({}, () => ({ start: 'false' }));
    },
  ],
};

test.each(Object.entries(objections))('%s refuses', async (guard, [kind, arrange]) => {
  const staging = await startStaging(kind);
  onTestFinished(() => staging.stop());
  await staging.permit();
  staging.writeConfig();
  await arrange(staging);
  const { code, kills, stderr } = await startOn(
    staging,
    'run',
    'replica-lost',
    '--allow',
    'lose-replica',
  ).result;
  expect([code, kills, /refused by (.*)/.exec(stderr)?.[1]], stderr).toEqual([5, 0, guard]);
});

test('a database that another run has reserved is refused', async () => {
  const lab = await startTestLab(labSpec({ system: 'mysql' }));
  onTestFinished(() => lab.stop());
  const session = await (await workSystem.open(lab.target, 'user')).openSession();
  onTestFinished(() => session.close());
  await session.run([workSystem.reserveQuery]);
  const { code, stderr } = await inShell(
    `cd ${scratchFolder()}; export XDG_STATE_HOME=$PWD; fencepost run init --database mysql && fencepost run wallet.yaml --lab --resource '${lab.target}'`,
  );
  expect([code, stderr]).toEqual([5, expect.stringContaining('another run is using')]);
});
