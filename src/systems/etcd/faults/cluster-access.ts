/** How the server driver reaches an etcd cluster, and the permissions that a run requires on it. */
import {
  permissionKey,
  runKeyPrefix,
  type AccountUse,
  type ClusterAccess,
  type MissingGrant,
} from '../../../chaos/protocol/cluster-access.ts';
import { expectedError } from '../../../domain/errors.ts';
import type { Target } from '../../../domain/target.ts';
import { neverAborted } from '../../../domain/waiting.ts';
import { prefixRange } from '../client/key-range.ts';
import type { Call } from '../client/member.ts';
import { rangeCall, writeProbeCall } from '../client/reads.ts';
import { connectTo, discover, entryPoints, health } from './membership.ts';

export const etcdCluster: ClusterAccess = {
  greeting: 'GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n',
  missingGrants,
  discover,
  entryPoints,
  health,
};

async function missingGrants(
  target: Target,
  { protocols, faults }: AccountUse,
): Promise<readonly MissingGrant[]> {
  const needs = new Map<string, Call<unknown>>();
  if (protocols.length > 0)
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
