/** The state in which a run or a test left the user's servers. */
import { amount, listOf } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';

export interface ClusterReport {
  /** Sentinels are not counted. */
  readonly servers: number;
  /** Those that answered, and were in sync, at the last check. */
  readonly healthy: number;
  /** Empty if the cluster is whole. */
  readonly problems: readonly string[];
  readonly kills: number;
  readonly mostKilledAtOnce: number;
  /** From the start of the command that took a server down until it was back. */
  readonly longestOutageMs?: number | undefined;
  /** The commands that failed or timed out, whether or not they had their effect. */
  readonly commandFailures?: readonly string[] | undefined;
  /** A key that every server had before a fault is gone. */
  readonly lostData?: boolean | undefined;
  /** What fencepost asked for because the cluster did not do it, such as `promote redis-2`. */
  readonly repairs?: readonly string[] | undefined;
  /** If the cluster is not whole: what an operator can do without losing data, in order. */
  readonly safeSteps?: readonly string[] | undefined;
}

/** The most that other clients can lose of the writes that a live primary accepts while its replicas are frozen. */
export const longestHoldMs = 30_000;

/** For how long the server that a partition cut off went on serving its clients. */
export interface IsolationReport {
  readonly server: string;
  /** A member of etcd or ZooKeeper cannot grant alone, so only its renewals are measured. */
  readonly served: 'grants' | 'renewals';
  /** From the end of the `isolate` command to the last request that it accepted. */
  readonly servedMs: number;
  /** From the end of `isolate` to the start of `rejoin`. The fault itself ends when the cluster is whole. */
  readonly lastedMs: number;
  /** False if it still accepted them when the partition ended. */
  readonly hasStopped: boolean;
}

/** Describes the longest of several partitions. Empty if there was none. */
export function isolationLines(all: readonly IsolationReport[]): readonly string[] {
  const [longest] = all.toSorted((a, b) => b.servedMs - a.servedMs);
  if (longest === undefined) return [];
  const { server, served, servedMs, hasStopped } = longest;
  const what = served === 'grants' ? 'granting and renewing locks' : 'renewing leases';
  const howLong = `kept ${what} for ${formatDuration(servedMs)}`;
  const end = hasStopped ? 'and then stopped' : 'and had not stopped when the partition ended';
  const text = servedMs === 0 && hasStopped ? `stopped ${what} at once` : `${howLong}, ${end}`;
  const among = all.length > 1 ? ` (the longest of ${all.length} partitions)` : '';
  return [`The isolated server ${server} ${text}${among}.`];
}

export function isLeftBroken(cluster: ClusterReport | undefined): boolean {
  return cluster !== undefined && cluster.problems.length > 0;
}

export function clusterText(cluster: ClusterReport): string {
  const { servers, healthy, problems, longestOutageMs = 0, commandFailures = [] } = cluster;
  const { repairs = [], safeSteps = [] } = cluster;
  const state = isLeftBroken(cluster)
    ? `NOT WHOLE: ${problems.join('; ')}`
    : `${healthy} of ${amount(servers, 'server')} ${healthy === 1 ? 'is' : 'are'} back and in sync`;
  return [
    `Cluster: ${state}. ${killsText(cluster)}.`,
    ...(longestOutageMs > 0
      ? [`The longest fault on a server lasted ${formatDuration(longestOutageMs)}.`]
      : []),
    ...commandFailures.map((failure) => `The ${failure}.`),
    ...(repairs.length > 0
      ? [`fencepost asked the cluster to ${listOf([...new Set(repairs)])}.`]
      : []),
    ...(safeSteps.length > 0 ? [safeStepsText(safeSteps)] : []),
  ].join(' ');
}

export function safeStepsText(steps: readonly string[]): string {
  const numbered = [...steps, 'Run fencepost heal'].map((step, at) => `${at + 1}. ${step}.`);
  return `Safe steps: ${numbered.join(' ')}`;
}

function killsText({ kills, mostKilledAtOnce }: ClusterReport): string {
  if (kills < 2) return `${kills === 0 ? 'No' : '1'} server was killed`;
  return `There were ${kills} kills, of ${mostKilledAtOnce === 1 ? 'one server' : `up to ${mostKilledAtOnce} servers`} at a time`;
}
