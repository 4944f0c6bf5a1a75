/** How the server driver reaches an etcd cluster, and the permissions that a run requires on it. */
import {
  permissionKey,
  runKeyPrefix,
  type AccountUse,
  type ClusterAccess,
  type MissingGrant,
  type LeaseProbe,
} from '../../../chaos/protocol/cluster-access.ts';
import { expectedError } from '../../../base/domain/errors.ts';
import type { Target, Endpoint } from '../../../base/domain/target.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { prefixRange } from '../client/key-range.ts';
import type { Call } from '../client/member.ts';
import { rangeCall, writeProbeCall, grantCall } from '../client/reads.ts';
import { connectTo, discover, entryPoints, health } from './membership.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import { etcdWitnesses } from './witnesses.ts';
import { keepAlive } from '../client/lock-calls.ts';

export const etcdCluster: ClusterAccess = {
  greeting: 'GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n',
  missingGrants,
  discover,
  entryPoints,
  health,
  isCutOff,
  openLeaseProbe,
  witnesses: etcdWitnesses,
};

const probeLeaseMs = 5000;

/** A linearizable read needs the leader and a quorum. */
async function isCutOff(target: Target, server: Endpoint): Promise<boolean | undefined> {
  const connection = connectTo(target, [server]);
  const call = rangeCall({ from: Buffer.from(permissionKey), end: undefined }, 1);
  const reply = await connection.read(call, { signal: neverAborted() }).catch(expectedError);
  connection.close();
  if (!(reply instanceof Error)) return false;
  return reply.code === 'no-leader' ? true : undefined;
}

/** Its lease has no key, and expires by itself. */
async function openLeaseProbe(target: Target, server: Endpoint): Promise<LeaseProbe> {
  const connection = connectTo(target, [server]);
  const close = connection.close.bind(connection);
  try {
    const { lease } = await connection.write(grantCall(probeLeaseMs), { signal: neverAborted() });
    const isServed = async (): Promise<boolean> =>
      (await keepAlive(connection, lease, requestTimeoutMs)).outcome === 'ok';
    return { tries: 'renewals', isServed, close };
  } catch (error) {
    close();
    throw error;
  }
}

async function missingGrants(
  target: Target,
  { protocols, faults }: AccountUse,
): Promise<readonly MissingGrant[]> {
  const needs = new Map<string, Call<unknown>>();
  if (protocols.length + faults.length > 0)
    needs.set(
      `--prefix=true readwrite ${runKeyPrefix}`,
      writeProbeCall(prefixRange(Buffer.from(runKeyPrefix))),
    );
  if (faults.length > 0)
    needs.set(
      `read ${permissionKey}`,
      rangeCall({ from: Buffer.from(permissionKey), end: undefined }, 1),
    );
  const connection = connectTo(target);
  const grants: MissingGrant[] = [];
  for (const [permission, call] of needs) {
    const error = await connection
      .read(call, { signal: neverAborted() })
      .then(() => undefined, expectedError);
    if (error?.code !== 'permission-denied') continue;
    grants.push({
      place: 'as root, for a ROLE of the account',
      command: `etcdctl role grant-permission ROLE ${permission}`,
    });
  }
  connection.close();
  return grants;
}
