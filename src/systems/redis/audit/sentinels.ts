/** Checks of the sentinels and their failover settings. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { SentinelFacts, SentinelStatus, SentinelCheck } from './group-facts.ts';
import { isFencedElsewhere } from '../../../locks/audit/lock-group.ts';
import { judgeLocks, sampleReads } from '../../../locks/audit/locks.ts';
import {
  failIf,
  judgeReadings,
  judgeBy,
  judgeEach,
  judgeTogether,
  reading,
  type Description,
  type Reading,
} from '../../../locks/audit/readings.ts';
import { lostLock } from './durability.ts';

function words(
  { sentinels }: SentinelFacts,
  of: (word: SentinelStatus) => Description,
): readonly Reading[] {
  return sentinels.map(({ sentinel, word }) => reading(`SENTINEL MASTER of ${sentinel}`, word, of));
}

export const sentinelCount: SentinelCheck = {
  id: 'S01',
  title: 'number of sentinels',
  severity: 'high',
  reads: ['SENTINEL MASTER of every sentinel: num-other-sentinels'],
  why: 'a failover requires a majority: fewer than three sentinels tolerate no failure, and an even number adds no tolerance',
  fix: 'run three or five sentinels on separate machines',
  judge: ({ server }) =>
    judgeReadings(
      words(server, ({ others }) => {
        const total = others + 1;
        return failIf(total < 3 || total % 2 !== 1, `${total} sentinels`);
      }),
      '3 or 5',
    ),
};

export const quorumMajority: SentinelCheck = {
  id: 'S02',
  title: 'quorum of the sentinels',
  severity: 'high',
  reads: ['SENTINEL MASTER of every sentinel: quorum, num-other-sentinels'],
  why: 'with a quorum below the majority, a few partitioned sentinels can declare a healthy primary down',
  fix: 'run SENTINEL SET NAME quorum N on every sentinel, where N is a majority',
  judge: ({ server }) =>
    judgeReadings(
      words(server, ({ quorum, others }) => {
        const isMajority = quorum > (others + 1) / 2;
        const text = `${quorum} of ${others + 1}`;
        return failIf(!isMajority, text, `quorum ${text}`);
      }),
      'more than half',
    ),
};

export const failoverInLease: SentinelCheck = {
  id: 'S03',
  title: 'leases that outlive a failover',
  severity: 'high',
  reads: [
    'SENTINEL MASTER: down-after-milliseconds',
    sampleReads,
    'the lease of --lease or the profile',
  ],
  why: 'the promoted replica may not have a lock that is still in use, and can grant it again',
  fix: 'use fencing tokens, Redlock or a consensus store; a shorter lease only reduces the risk',
  weights: lostLock,
  judge: ({ server, locks }, { leaseMs, groups = [] }) => {
    const downAfter = words(server, ({ downAfterMs }) => `${downAfterMs} ms`);
    const wanted = 'a fencing token for locks whose lease outlives a failover';
    const judged = judgeLocks(locks, wanted, ({ ref, fence }) =>
      fence.kind === 'token' || isFencedElsewhere(ref.name, groups) ? undefined : 'no fence',
    );
    if (judged.state !== 'fail') return judged;
    const [failoverMs = 0] = server.sentinels.map(({ word }) => valueOf(word)?.downAfterMs);
    return judgeBy(downAfter.slice(0, 1), () => ({
      ok: leaseMs < failoverMs,
      found: `lease ${formatDuration(leaseMs)}, failover after ${formatDuration(failoverMs)}: ${judged.found}`,
      wanted,
    }));
  },
};

export const failoverPossible: SentinelCheck = {
  id: 'S04',
  title: 'a failover is possible',
  severity: 'high',
  reads: ['SENTINEL CKQUORUM on every sentinel'],
  why: 'if the primary fails now, no replica is promoted, and locks cannot be acquired or renewed',
  fix: 'start the missing sentinels; SENTINEL CKQUORUM NAME reports how many are usable',
  judge: ({ server }) =>
    judgeEach(
      server.sentinels.map(({ sentinel, word }) => {
        const answer = word.kind === 'unknown' ? word : word.value.ckquorum;
        return reading(`SENTINEL CKQUORUM of ${sentinel}`, answer, (text) => text);
      }),
      (text) => (text.startsWith('OK') ? undefined : text),
      'OK from every sentinel',
    ),
};

export const onePrimary: SentinelCheck = {
  id: 'S05',
  title: 'one primary for all sentinels',
  severity: 'high',
  reads: ['SENTINEL MASTER of every sentinel'],
  why: 'if sentinels report different primaries, two clients can acquire the same lock',
  fix: 'wait for any failover to finish, or run SENTINEL RESET NAME on the sentinel that disagrees',
  judge: ({ server }) =>
    judgeTogether(
      words(server, ({ primary }) => primary),
      [],
      {
        fault: (named) =>
          new Set(named).size > 1
            ? `the sentinels report ${[...new Set(named)].join(' and ')}`
            : undefined,
        sound: ([primary = '']) => `all report ${primary}`,
        wanted: 'one primary',
      },
    ),
};
