/** Proves each fault in the catalog of `run` once, on real servers. The soak group `faults` has the other backends. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { labServers } from '../../../../src/chaos/drivers/lab.ts';
import type { Listener } from '../../../../src/chaos/proxy/listen.ts';
import type { FaultContext } from '../../../../src/scenario-run/faults/fault.ts';
import { openProtocol } from '../../../../src/systems/registry.ts';
import { catalog } from '../../../helpers/chaos.ts';
import { startLabWithMovableClocks, startTestLab } from '../../../helpers/lab.ts';
import { labSpec } from '../../../helpers/servers.ts';
import { openFaultStage, played, unproven } from './fault-stage.ts';

interface ProofSetting {
  readonly system?: string;
  readonly members?: number;
  readonly options?: FaultContext['options'];
  /** A fault that must begin before the lock is acquired. */
  readonly after?: string;
  /** The fault acts on the acquire. The others act on a holder. */
  readonly meetsAcquire?: true;
}

/** A fault that is not listed runs on a single Redis, without options. */
const settings: Readonly<Record<string, ProofSetting>> = {
  'clock-jump': { options: { by: '1m' } },
  delay: { options: { by: '150ms' } },
  'lose-request': { options: { of: 'acquire' }, meetsAcquire: true },
  'lose-reply': { options: { of: 'acquire' }, meetsAcquire: true },
  'revoke-lease': { system: 'etcd' },
  'expire-session': { system: 'zookeeper' },
  'pause-writes': { options: { for: '1500ms' } },
  'restart-older': { options: { from: 'snapshot' }, after: 'keep-data' },
  'server-clock-jump': { options: { by: '1m' } },
  'hold-replication': { members: 3 },
  'lose-primary': { members: 3, after: 'hold-replication' },
  'lose-replica': { members: 3 },
  'lose-server': { system: 'redlock', members: 3 },
  'lose-vote': { system: 'redlock', members: 3 },
  failover: { system: 'redis-sentinel' },
  'freeze-primary': { system: 'redis-sentinel' },
  'migrate-slot': { system: 'redis-cluster', meetsAcquire: true },
  'change-leader': { system: 'etcd', members: 3 },
  'lose-quorum': { system: 'etcd', members: 3, options: { for: '300ms' } },
};

/** Long enough for several renewals and probes. */
const lastsMs = 700;
const faultOf = (name: string) => catalog.findFault(name) ?? expect.unreachable(name);

async function openStage(name: string, { system = 'redis', members, options = {} }: ProofSetting) {
  const start = name === 'server-clock-jump' ? startLabWithMovableClocks : startTestLab;
  const lab = await start(labSpec({ system, ...(members && { members }) }));
  const moved: Listener[] = [];
  onTestFinished(async () => {
    await Promise.all([lab.stop(), ...moved.map((one) => one.close())]);
  });
  const servers =
    faultOf(name).needsServers === undefined ? undefined : await labServers(catalog, lab, moved);
  const protocol = await openProtocol(name === 'migrate-slot' ? 'unfenced' : 'fenced', system);
  const stage = await openFaultStage(protocol, lab.target, options, servers);
  onTestFinished(() => stage.close());
  return stage;
}

// The lab cannot partition. test/e2e/partition.full.test.ts proves that fault.
test.each(catalog.faultNames.filter((name) => name !== 'partition'))(
  '%s is proven',
  async (name) => {
    const setting = settings[name] ?? {};
    const { actor, context } = await openStage(name, setting);
    const acquire = () => actor.send('acquire', { action: 'acquire', waitMs: 0 }, undefined).result;
    const earlier =
      setting.after === undefined ? undefined : await faultOf(setting.after).begin(context);
    if (!setting.meetsAcquire) expect(await acquire()).toMatchObject({ outcome: 'ok' });
    const evidence = await played(faultOf(name), context, async () => {
      await (setting.meetsAcquire ? acquire() : sleep(lastsMs));
    });
    await earlier?.end();
    expect(evidence).not.toEqual([]);
    expect(unproven(evidence)).toEqual([]);
  },
);
