/** How the server driver reaches a ZooKeeper ensemble, and the permissions that a run requires on it. */
import {
  permissionKey,
  runKeyPrefix,
  type AccountUse,
  type ClusterAccess,
  type MissingGrant,
  type LeaseProbe,
} from '../../../chaos/protocol/cluster-access.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import { expectedError } from '../../../base/domain/errors.ts';
import { shownUser, type Target, type Endpoint } from '../../../base/domain/target.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import type { LeanConnection } from '../client/connection.ts';
import { isRefused } from '../client/errors.ts';
import { LeaseSession } from '../protocols/lease.ts';
import { serverPath } from '../target.ts';
import { discover, entryPoints, health, sessionMs, onMember } from './membership.ts';
import { zooKeeperWitnesses } from './witnesses.ts';
import { attach } from '../client/attach.ts';
import { sendFourLetterWord } from '../client/four-letter-words.ts';

export const zooKeeperCluster: ClusterAccess = {
  greeting: 'srvr',
  missingGrants,
  discover,
  entryPoints,
  health,
  isCutOff,
  openLeaseProbe,
  witnesses: zooKeeperWitnesses,
};

/** A member keeps its mode until `syncLimit` has passed, so only a new session shows its quorum. */
async function isCutOff(target: Target, server: Endpoint): Promise<boolean | undefined> {
  const reply = await sendFourLetterWord(
    { ...target, endpoints: [server] },
    0,
    'srvr',
    requestTimeoutMs,
  );
  if (reply.kind === 'not-serving') return true;
  if (reply.kind === 'answer' && /^Mode: read-only/m.test(reply.text)) return true;
  return onMember(target, server, () => Promise.resolve(false));
}

/** Any reply renews a session, as far as its client can know. The session expires by itself. */
async function openLeaseProbe(target: Target, server: Endpoint): Promise<LeaseProbe> {
  const connection = await attach({
    target: { ...target, endpoints: [server] },
    requestedTimeoutMs: sessionMs,
    requestTimeoutMs,
  });
  return {
    tries: 'renewals',
    isServed: async () => !((await connection.exists('/').catch(expectedError)) instanceof Error),
    close: () => {
      connection.drop('the partition has ended');
    },
  };
}

/** The server checks the parent's ACL first, so requests that cannot succeed show what it allows. */
async function missingGrants(
  target: Target,
  { protocols, faults }: AccountUse,
): Promise<readonly MissingGrant[]> {
  const session = await LeaseSession.open({ target, requestTimeoutMs }, sessionMs).catch(
    expectedError,
  );
  if (session instanceof Error) return [];
  const isDenied = (request: (connection: LeanConnection) => Promise<unknown>): Promise<boolean> =>
    session.use(request).then(() => false, isRefused);
  const user = shownUser(target);
  const grant = (node: string, letters: string, place: string): MissingGrant => ({
    place: `${place}; keep the CURRENT_ACL that getAcl shows`,
    command: `zkCli.sh setAcl ${shellQuote(serverPath(target, node))} CURRENT_ACL,${user === undefined ? 'world:anyone' : `digest:${user}:HASH`}:${letters}`,
  });
  const grants: MissingGrant[] = [];
  if (
    protocols.length + faults.length > 0 &&
    ((await isDenied((connection) => connection.create('/.', Buffer.alloc(0), 'persistent'))) ||
      (await isDenied((connection) => connection.remove(`/${runKeyPrefix}probe`, -1))))
  )
    grants.push(
      grant(
        '',
        'cdr',
        'for CREATE and DELETE, unless you add a writable node to the URL as a chroot',
      ),
    );
  if (
    faults.length > 0 &&
    (await isDenied((connection) => connection.getData(`/${permissionKey}`)))
  )
    grants.push(grant(permissionKey, 'r', 'for READ'));
  await session.close();
  return grants;
}
