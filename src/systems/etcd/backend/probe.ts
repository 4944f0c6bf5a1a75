/** Reports the cluster's version, topology, health and capabilities. */
import type { IMember } from 'etcd3';
import { FencepostError } from '../../../base/domain/errors.ts';
import { known, partial, unknown, type Known } from '../../../base/domain/known.ts';
import type { Ability, Capabilities, ServerInfo } from '../../../locks/model/server-info.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { seesLeader, type EtcdConnection, type MemberAnswer } from '../client/connection.ts';
import { readServerView } from './server-view.ts';

export async function probeCluster(
  connection: EtcdConnection,
  signal: AbortSignal,
): Promise<ServerInfo> {
  const context = await readServerView(connection, signal);
  // This read requires a quorum. The status above is local to one member.
  const alarms = await orUnknown(readAlarms(connection, signal));
  const members = await orUnknown(readMembers(connection, signal));
  const answers = await connection.queryAll(signal);
  return {
    version: versionOf(answers),
    topology: topologyOf(members, answers),
    clusterId: known(context.clusterId),
    server: context.server,
    writable: writableOf(alarms),
    healthy: healthOf(alarms, answers),
    clockOffsetMs: unknown('etcd does not report its clock, and no check depends on it'),
    capabilities,
  };
}

const capabilities: Capabilities = {
  release: { can: true },
  hold: { can: true },
  endSession: { can: true },
  history: { can: true },
  clients: { can: false, reason: 'etcd does not report which client keeps a lease alive' },
  waiters: { can: true },
};

/** Converts a permission error to unknown, and rethrows other errors. */
export async function orUnknown<T>(work: Promise<T>): Promise<Known<T>> {
  try {
    return known(await work);
  } catch (error) {
    if (error instanceof FencepostError && error.code === 'permission-denied') {
      return unknown(error.message, error.hint);
    }
    throw error;
  }
}

/** Returns the active alarms, such as `NOSPACE`. */
export async function readAlarms(
  connection: EtcdConnection,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const request = { action: 'Get', memberID: '0', alarm: 'None' } as const;
  const reply = await connection.read((api, options) => api.maintenance.alarm(request, options), {
    signal,
  });
  return reply.alarms.map(({ alarm, memberID }) => {
    return `${alarm.toUpperCase()} on member ${BigInt(memberID).toString(16)}`;
  });
}

export async function readMembers(
  connection: EtcdConnection,
  signal: AbortSignal,
): Promise<readonly IMember[]> {
  const reply = await connection.read((api, options) => api.cluster.memberList({}, options), {
    signal,
  });
  return reply.members;
}

function versionOf(answers: readonly MemberAnswer[]): Known<string> {
  const versions = new Set(answers.flatMap(({ status }) => status?.version ?? []));
  if (versions.size === 0) return unknown('no member reports its version to this account');
  return known(`etcd ${[...versions].join(' and ')}`);
}

function topologyOf(
  members: Known<readonly IMember[]>,
  answers: readonly MemberAnswer[],
): Known<string> {
  if (members.kind === 'unknown') return members;
  const leader = answers.flatMap(({ status }) => status?.leader ?? [])[0];
  const named = members.value.find(({ ID }) => BigInt(ID).toString(16) === leader)?.name;
  const count = members.value.length;
  const size = count === 1 ? 'one member' : `${count} members`;
  const leads = named === undefined ? '' : `, ${stringToText(named)} leads`;
  const silent = answers.filter(({ error }) => error !== undefined).map(({ member }) => member);
  if (silent.length > 0) {
    return partial(`${size}${leads}`, `${silent.join(' and ')} did not answer`);
  }
  return known(`${size}${leads}`);
}

function writableOf(alarms: Known<readonly string[]>): Ability {
  const full =
    alarms.kind === 'unknown' ? [] : alarms.value.filter((one) => one.startsWith('NOSPACE'));
  if (full.length === 0) return { can: true };
  return {
    can: false,
    reason: `alarm ${full.join(', ')}: all writes except deletions are refused`,
    remedy: 'compact, defragment and disarm the alarm',
  };
}

function healthOf(
  alarms: Known<readonly string[]>,
  answers: readonly MemberAnswer[],
): Known<Ability> {
  if (alarms.kind === 'unknown') return alarms;
  const troubles = [
    ...alarms.value.map((one) => `alarm ${one}`),
    ...answers.flatMap((answer) => {
      if (answer.error !== undefined) return [`${answer.member} does not answer`];
      return seesLeader(answer)
        ? []
        : [`member ${answer.member} reports that the cluster has no leader`];
    }),
  ];
  if (troubles.length === 0) return known({ can: true });
  return known({ can: false, reason: troubles.join('; ') });
}
