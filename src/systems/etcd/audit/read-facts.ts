/** Collects the audit facts of an etcd cluster, using only cheap reads of the target's members. */
import type { Call } from '../client/member.ts';
import type { EtcdConnection, MemberAnswer } from '../client/connection.ts';
import { readMetrics } from '../client/metrics.ts';
import type { EtcdFacts, EtcdMemberFacts, EtcdStatus } from './facts.ts';
import { FencepostError } from '../../../base/domain/errors.ts';
import { known, partial, unknown, type Known, mapKnown } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { displayEndpoint } from '../../../base/domain/target.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { readAccount } from './read-account.ts';
import { readApplication, writesAll } from './read-application.ts';
import { permissionsOf } from '../client/permissions.ts';
import { readLeases } from '../backend/leases.ts';
import { sleep } from '../../../base/domain/waiting.ts';
import { orUnknown, readAlarms, readMembers } from '../backend/probe.ts';
import type { FactRequest } from '../../../locks/audit/suite.ts';
import type { EtcdBackend } from '../backend/etcd-backend.ts';

/** The maximum number of leases whose keys are read. */
const maxLeases = 100;
/** The interval between two polls of the lease lists, which lag behind the leader. */
const secondPollMs = 500;

/**
 * A denied read leaves its fact unknown.
 * @throws {TargetError} `unreachable`
 */
export async function readAuditFacts(
  backend: EtcdBackend,
  { locks, signal, user }: FactRequest,
): Promise<EtcdFacts> {
  const { connection, target } = backend;
  const at = new Date().toISOString();
  const peers = await orUnknown(readMembers(connection, signal));
  const { openToAll, account, mayWrite } = await readAccount(
    connection,
    target,
    backend.options,
    signal,
  );
  return {
    kind: 'etcd',
    server: connection.member,
    at,
    encrypted: target.tls !== undefined,
    certificate: target.tls?.certFile !== undefined,
    peers: mapKnown(peers, (all) => all.map(({ isLearner }) => ({ learner: isLearner }))),
    members: await readEach(backend, signal),
    alarms: await orUnknown(readAlarms(connection, signal)),
    openToAll,
    leaseKeys: await readLeaseKeys(connection, locks, signal),
    wideRoles: await readWideRoles(connection, signal),
    ...(user === undefined
      ? {}
      : { application: await readApplication(connection, user, { locks, openToAll }, signal) }),
    account,
    mayWrite,
  };
}

async function readEach(
  backend: EtcdBackend,
  signal: AbortSignal,
): Promise<readonly EtcdMemberFacts[]> {
  const { connection, target, options } = backend;
  const answers = await connection.queryAll(signal);
  const metrics = await Promise.all(
    target.endpoints.map((one) => readMetrics(one, target.tls, options.connectTimeoutMs)),
  );
  const polls = [await leaseLists(connection, signal)];
  if (answers.length > 1) {
    await sleep(secondPollMs, signal);
    polls.push(await leaseLists(connection, signal));
  }
  return target.endpoints.map((endpoint, index) => ({
    member: displayEndpoint(endpoint),
    status: statusOf(answers[index]),
    metrics: metrics[index] ?? unknown('not queried'),
    leases: bothPolls(polls.map((poll) => poll[index] ?? unknown('not queried'))),
  }));
}

function statusOf(answer: MemberAnswer | undefined): Known<EtcdStatus> {
  if (answer?.error !== undefined) return unknown(answer.error.message, answer.error.hint);
  const status = answer?.status;
  if (status === undefined) {
    return unknown(
      'this account cannot read member status',
      'this query requires the etcd root role',
    );
  }
  return known({
    version: status.version,
    leader: status.leader,
    dbSizeBytes: status.dbSizeBytes,
    behind: status.raftIndex - status.raftAppliedIndex,
  });
}

type LeaseList = Known<readonly string[]>;

/** Returns each member's local lease list. */
async function leaseLists(
  connection: EtcdConnection,
  signal: AbortSignal,
): Promise<readonly LeaseList[]> {
  const request: Call<readonly string[]> = async (api, how) =>
    (await api.leaseClient.leaseLeases(how)).leases.map(({ ID }) =>
      BigInt.asUintN(64, BigInt(ID)).toString(16),
    );
  const answers = await connection.each(request, { signal });
  return answers.map((answer) =>
    answer instanceof FencepostError ? unknown(answer.message, answer.hint) : known(answer),
  );
}

function bothPolls(polls: readonly LeaseList[]): Known<readonly (readonly string[])[]> {
  const gap = polls.find((poll) => poll.kind === 'unknown');
  return gap ?? known(polls.flatMap((poll) => (poll.kind === 'unknown' ? [] : [poll.value])));
}

async function readLeaseKeys(
  connection: EtcdConnection,
  locks: readonly LockSnapshot[],
  signal: AbortSignal,
): Promise<EtcdFacts['leaseKeys']> {
  const ids = [
    ...new Set(locks.flatMap(({ lease }) => (lease.kind === 'ttl' ? (lease.id ?? []) : []))),
  ];
  const sampled = ids.slice(0, maxLeases);
  const states = await readLeases(
    connection,
    sampled.map((id) => BigInt(`0x${id}`)),
    { keys: true, signal },
  );
  const keys = new Map<Text, readonly Text[]>();
  let unreported = 0;
  for (const id of sampled) {
    const state = states.get(BigInt(`0x${id}`));
    if (state?.kind === 'living' && state.keys !== undefined) keys.set(id, state.keys);
    // A lease that has ended has no keys, so it is not a gap.
    else if (state?.kind !== 'gone') unreported += 1;
  }
  const gaps = unreported + ids.length - sampled.length;
  if (gaps === 0) return known(keys);
  return partial(
    keys,
    `the keys of ${gaps} of ${ids.length} leases were not read`,
    'use an account that can read every key',
  );
}

async function readWideRoles(
  connection: EtcdConnection,
  signal: AbortSignal,
): Promise<EtcdFacts['wideRoles']> {
  const names = await orUnknown(
    connection.read((api, how) => api.auth.roleList(how), { signal }).then(({ roles }) => roles),
  );
  if (names.kind === 'unknown')
    return unknown(
      'only root can list roles',
      'run the audit with the root role, or check `etcdctl role get ROLE` and pass --allow-unknown E12',
    );
  const wide: Text[] = [];
  for (const name of names.value.filter((one) => one !== 'root')) {
    if (writesAll(await permissionsOf(connection, name, signal))) wide.push(stringToText(name));
  }
  return known(wide);
}
