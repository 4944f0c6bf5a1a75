/** Checks of the cluster: its size, its leader, its versions. */
import { amount } from '../../../base/domain/amount.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { versionNumber, versionWord, type Threshold } from '../../../locks/model/audit/profile.ts';
import { limit } from '../../../locks/audit/check.ts';
import {
  failIf,
  inForm,
  judgeReadings,
  judgeTogether,
  notApplicable,
  reading,
  judgeFact,
} from '../../../locks/audit/readings.ts';
import { explainedChanges, startMetric } from './elections.ts';
import { everyMember, metrics, statuses } from './readings.ts';
import type { EtcdCheck } from './facts.ts';

export const clusterSize: EtcdCheck = {
  id: 'E01',
  title: 'cluster size',
  severity: 'high',
  reads: ['member list'],
  why: 'locks require a majority: fewer than three members tolerate no failure, and an even number adds no tolerance',
  fix: 'run three or five voting members: `etcdctl member add`, and promote learners',
  judge: ({ server }) =>
    judgeFact('member list', server.peers, (peers) => {
      const voters = peers.filter(({ learner }) => !learner).length;
      const found = amount(voters, 'voting member');
      return {
        ok: voters >= 3 && voters % 2 === 1,
        shown: String(voters),
        found,
        wanted: '3 or 5',
      };
    }),
};

export const oneLeader: EtcdCheck = {
  id: 'E02',
  title: 'one leader',
  severity: 'high',
  reads: ['endpoint status of every member'],
  why: 'without a leader, locks cannot be acquired or renewed; members that report different leaders are partitioned',
  fix: 'restore connectivity between the members; check it with `etcdctl endpoint status --cluster`',
  judge: ({ server }) => {
    const leaders = statuses(server, ({ leader }) => leader ?? 'none');
    return judgeTogether(leaders, everyMember(server), {
      fault: (named) => {
        const distinct = new Set(named);
        if (!distinct.has('none') && distinct.size <= 1) return undefined;
        return `the members report ${[...distinct].join(' and ')}`;
      },
      sound: ([leader = '']) => `all report ${leader}`,
      wanted: 'one leader',
    });
  },
};

const maxChanges: Threshold = {
  name: 'maxChangesPerHour',
  unit: 'count',
  value: 3,
  about: 'maximum leader changes per hour',
};

export const leaderChanges: EtcdCheck = {
  id: 'E03',
  title: 'leader changes',
  severity: 'high',
  reads: [
    '/metrics etcd_server_leader_changes_seen_total, process_start_time_seconds',
    '/metrics etcd_network_disconnected_peers_total, grpc_server_handled_total of MoveLeader',
  ],
  why: 'a new leader resets every lease to its full length, so the locks of dead holders last longer',
  fix: 'look for a slow disk (E04) or network between the members, and raise --election-timeout',
  thresholds: [maxChanges],
  judge: ({ server }, limits) => {
    const maxChangesPerHour = limit(limits, maxChanges);
    const wanted = `at most ${maxChangesPerHour} an hour`;
    const name = 'etcd_server_leader_changes_seen_total';
    const readings = metrics(server, name, (values) => {
      const seen = values.get(name);
      const startS = values.get(startMetric);
      if (seen === undefined || startS === undefined) return undefined;
      const explained = Math.min(Math.max(0, seen - 1), explainedChanges(values, server));
      const changes = seen - explained;
      const note = explained === 0 ? '' : `, not counting ${explained} for restarts and transfers`;
      const uptimeS = Math.max(0, Math.round(Date.parse(server.at) / 1000 - startS));
      // A short uptime is not extrapolated, because every member starts with an election.
      const perHour = changes / Math.max(1, uptimeS / 3600);
      return failIf(
        perHour > maxChangesPerHour,
        `${changes} in ${uptimeS} s${note}`,
        `${changes} in the ${formatDuration(uptimeS * 1000)} since its start${note}`,
      );
    });
    return judgeReadings(readings, wanted);
  },
};

const oldest: Threshold = {
  name: 'oldest',
  unit: 'version',
  value: versionNumber('3.5'),
  about: 'minimum supported version',
};

export const supportedVersions: EtcdCheck = {
  id: 'E14',
  title: 'supported version',
  severity: 'med',
  reads: ['endpoint status of every member'],
  why: 'etcd versions before 3.5 no longer receive lease and lock fixes; a mixed cluster has only the features of its oldest member',
  fix: 'upgrade all members to 3.5 or later, unless your distribution provides patches',
  thresholds: [oldest],
  judge: ({ server }, limits) => {
    const min = limit(limits, oldest);
    const versions = statuses(server, ({ version }) => version).map((one) =>
      inForm(one, /^\d+\.\d+/),
    );
    return judgeTogether(versions, everyMember(server), {
      fault: (reported) => {
        const distinct = [...new Set(reported)];
        const sound =
          distinct.length <= 1 && !distinct.some((version) => versionNumber(version) < min);
        return sound ? undefined : distinct.join(' and ');
      },
      sound: ([version = '']) => version,
      wanted: `all members on the same version, ${versionWord(min)} or later`,
    });
  },
};

export const leaseLists: EtcdCheck = {
  id: 'E10',
  title: 'leases on each member',
  severity: 'med',
  reads: ['lease list of every member, twice within a second'],
  why: 'if only some members have a lease, revoking or renewing it fails on the others',
  fix: 'upgrade, then restart the inconsistent member: 3.5.0 to 3.5.2 and some older versions lose leases on restart',
  judge: ({ server }) => {
    // A target may mix two clusters, and the member list covers only the one that replied.
    const alone = server.peers.kind !== 'unknown' && server.peers.value.length === 1;
    if (alone && server.members.length === 1) {
      return notApplicable('there is one member');
    }
    const polls = server.members.flatMap(({ leases }) =>
      leases.kind === 'unknown' ? [] : [leases.value],
    );
    const odd = ghosts(polls);
    const readings = server.members.map(({ member, leases }) =>
      reading(`lease list of ${member}`, leases, ([list = []]) => `${list.length} leases`),
    );
    return judgeTogether(readings, everyMember(server), {
      fault: () =>
        odd.length === 0
          ? undefined
          : `${odd.length} missing on some members, such as ${odd[0] ?? ''}`,
      sound: ([first = '']) => first,
      wanted: 'the same leases on every member',
    });
  },
};

/**
 * Lease IDs that one member had in both polls and another in neither. Two polls filter out leases
 * that were just granted or revoked.
 */
function ghosts(members: readonly (readonly (readonly string[])[])[]): readonly string[] {
  const lasting = members.map((polls) => polls.map((poll) => new Set(poll)));
  const all = new Set(members.flat(2));
  return [...all].filter(
    (id) =>
      lasting.some((polls) => polls.every((poll) => poll.has(id))) &&
      lasting.some((polls) => polls.every((poll) => !poll.has(id))),
  );
}
