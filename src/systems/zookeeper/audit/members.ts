/** Checks of ensemble size, leadership and write durability. */
import { unknown, valueOf } from '../../../base/domain/known.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { limit } from '../../../locks/audit/check.ts';
import {
  failIf,
  judgeReadings,
  judgeEach,
  judgeTogether,
  notApplicable,
  reading,
  type Reading,
  judgeFact,
} from '../../../locks/audit/readings.ts';
import { everyVoter, numbers, properties, settings } from './readings.ts';
import type { ZooKeeperCheck } from './facts.ts';

export const ensembleSize: ZooKeeperCheck = {
  id: 'Z01',
  title: 'ensemble size',
  severity: 'high',
  reads: ['/zookeeper/config (or voting_view of the AdminServer)'],
  why: 'locks require a majority: fewer than three members tolerate no failure, and an even number adds no tolerance',
  fix: 'run three or five voting members on separate machines (`server.N=` lines in zoo.cfg)',
  judge: ({ server }) =>
    judgeFact('/zookeeper/config', server.voters, ({ length }) => ({
      ok: length >= 3 && length % 2 === 1,
      shown: String(length),
      found: length === 0 ? 'a standalone server' : `${length} voting members`,
      wanted: '3 or 5',
    })),
};

export const everyMemberServes: ZooKeeperCheck = {
  id: 'Z02',
  title: 'leader and followers',
  severity: 'high',
  reads: ['srvr of every member', 'mntr synced_followers of the leader'],
  why: 'if another member fails, the ensemble may lose its quorum, and with it all lock operations',
  fix: "restart failed members and check their logs; `srvr` reports each member's mode",
  judge: ({ server }) => {
    if (valueOf(server.voters)?.length === 0) return notApplicable('a standalone server: see Z01');
    const roles = server.members.map(({ member, role, trouble }) =>
      trouble === undefined
        ? reading(`srvr of ${member}`, role, String)
        : reading(`srvr of ${member}`, { kind: 'known', value: trouble }, String),
    );
    const leader = server.members.find(({ role }) => valueOf(role) === 'leader');
    const synced =
      leader === undefined
        ? []
        : numbers({ ...server, members: [leader] }, 'synced_followers', String);
    const wantedFollowers = (valueOf(server.voters)?.length ?? 1) - 1;
    const lacksLeader =
      leader === undefined && server.members.every(({ role }) => role.kind === 'known');
    const missing = [...everyVoter(server), ...(lacksLeader ? [noLeader] : [])];
    return judgeTogether([...roles, ...synced], missing, {
      fault: (reported) => faultOf(reported, wantedFollowers),
      sound: () => `one leader, ${wantedFollowers} followers in sync`,
      wanted: 'one leader, and every follower in sync',
    });
  },
};

/** Not a failure: a member serves as a follower only while it has a leader. */
const noLeader: Reading = {
  command: 'srvr',
  answer: unknown(
    'none of the queried members is the leader',
    'list each voting member once in --target, and run the audit again',
  ),
};

const modes = ['leader', 'follower', 'observer'];

function faultOf(reported: readonly string[], wantedFollowers: number): string | undefined {
  const [words, synced] = [
    reported.filter((one) => !/^\d+$/.test(one)),
    reported.find((one) => /^\d+$/.test(one)),
  ];
  const troubles = words.filter((one) => !modes.includes(one));
  if (troubles.length > 0) return troubles.join('; ');
  if (words.filter((one) => one === 'leader').length > 1)
    return 'two members report that they are the leader';
  if (synced !== undefined && Number(synced) < wantedFollowers) {
    return `${synced} of ${wantedFollowers} followers in sync with the leader`;
  }
  return undefined;
}

/** An average fsync time above this suggests disk contention. */
const maxSync: Threshold = {
  name: 'maxSync',
  unit: 'duration',
  value: 10,
  about: 'maximum average fsync time if the log and snapshots share a folder',
};

const minSamples: Threshold = {
  name: 'minSamples',
  unit: 'count',
  value: 30,
  about: 'syncs that an average requires',
};

export const synced: ZooKeeperCheck = {
  id: 'Z13',
  title: 'write durability',
  severity: 'high',
  reads: [
    'AdminServer system_properties forceSync',
    'conf dataDir, dataLogDir',
    'mntr avg_fsynctime, cnt_fsynctime',
  ],
  why: 'without forceSync, a power failure loses confirmed grants; a busy disk delays every grant',
  fix: 'remove forceSync from zoo.cfg (the default is yes), and put dataLogDir on a dedicated disk',
  thresholds: [maxSync, minSamples],
  judge: ({ server }, limits) => {
    const forced = properties(server, 'forceSync', 'yes');
    const wanted = 'forceSync yes, and a fast disk for the log';
    const lost = judgeEach(
      forced,
      (value) => (value === 'no' ? 'forceSync no' : undefined),
      wanted,
    );
    if (lost.state === 'fail') return lost;
    const disks = server.members.map((one) =>
      diskOf({ ...server, members: [one] }, limit(limits, maxSync), limit(limits, minSamples)),
    );
    return judgeReadings([...forced, ...disks], wanted);
  },
};

/** Reports whether the log and snapshots share a folder, and the average fsync time. */
function diskOf(
  server: Parameters<typeof numbers>[0],
  maxSyncMs: number,
  required: number,
): Reading {
  const [dataDir] = settings(server, 'dataDir');
  const [logDir] = settings(server, 'dataLogDir');
  const [sync] = numbers(server, 'avg_fsynctime', (value) => String(Math.round(value)));
  const [count] = numbers(server, 'cnt_fsynctime', String);
  const command = `conf dataDir, dataLogDir; mntr avg_fsynctime of ${server.members[0]?.member ?? '?'}`;
  const gap = [dataDir, logDir, sync, count].flatMap((one) =>
    one?.answer.kind === 'unknown' ? one.answer : [],
  )[0];
  if (gap !== undefined) return { command, answer: gap };
  const same =
    dataDir !== undefined &&
    logDir !== undefined &&
    valueOf(dataDir.answer) === valueOf(logDir.answer);
  const took = sync === undefined ? '?' : valueOf(sync.answer);
  const syncs = Number(count && valueOf(count.answer));
  // Missing samples count as instant, so that a young member fails only if its disk is clearly slow.
  if (same && syncs < required && (Number(took) * syncs) / required <= maxSyncMs) {
    const answer = unknown(
      `a member has synced its log fewer than ${required} times, too few for an average`,
      'repeat the audit after the ensemble has served more writes, or pass --allow-unknown Z13',
    );
    return { command, answer };
  }
  return reading(command, { kind: 'known', value: same }, (shared) =>
    failIf(
      shared && Number(took) > maxSyncMs,
      `${shared ? 'one folder' : 'two folders'} for log and snapshots, a sync takes ${took} ms`,
    ),
  );
}
