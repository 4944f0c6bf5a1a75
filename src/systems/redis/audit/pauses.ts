/** Checks of conditions that delay renewals or disconnect holders. */
import { formatDuration } from '../../../base/domain/duration.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { limit, type Limits } from '../../../locks/audit/check.ts';
import {
  judgeBy,
  notApplicable,
  reading,
  whole,
  judgeFact,
} from '../../../locks/audit/readings.ts';
import { info, setting } from './readings.ts';
import type { RedisCheck } from './facts.ts';

const maxPause: Threshold = {
  name: 'maxPause',
  unit: 'share',
  value: 0.1,
  about: 'maximum server pause, as a share of the lease',
};

function longestPauseMs(limits: Limits): number {
  return limits.leaseMs * limit(limits, maxPause);
}

function pauseWords(limits: Limits): string {
  const share = limit(limits, maxPause);
  const words = share === 0.1 ? 'a tenth' : `${Math.round(share * 100)} %`;
  return `${formatDuration(longestPauseMs(limits))}, ${words} of the lease`;
}

export const slowCommands: RedisCheck = {
  id: 'R13',
  title: 'slow commands',
  severity: 'med',
  reads: ['SLOWLOG GET 128', 'CONFIG GET slowlog-log-slower-than'],
  why: 'Redis runs one command at a time, so a slow command blocks all renewals',
  fix: 'find the command and its client with SLOWLOG GET; replace KEYS and large ranges with paged reads',
  thresholds: [maxPause],
  judge: (facts, limits) => {
    const wantedMs = longestPauseMs(limits);
    const wanted = `none over ${pauseWords(limits)}`;
    const { slowest } = facts.server;
    if (slowest.kind !== 'unknown' && slowest.value !== 'none' && slowest.value.tookMs > wantedMs) {
      const { name, tookMs, among } = slowest.value;
      const found = `${name} took ${formatDuration(tookMs)}, slowest of the last ${among} logged`;
      return judgeFact('SLOWLOG GET 128', slowest, () => ({ ok: false, found, wanted }));
    }
    return judgeBy(
      [
        reading('SLOWLOG GET 128', slowest, () => 'none over the limit'),
        setting(facts, 'slowlog-log-slower-than'),
      ],
      ([, logged = '']) => {
        const loggedMs = Number(logged) / 1000;
        if (loggedMs >= 0 && loggedMs <= wantedMs) {
          return { ok: true, found: 'none logged', wanted };
        }
        return {
          state: 'unknown',
          reason: `slowlog-log-slower-than ${logged}: commands over ${formatDuration(wantedMs)} are not all logged`,
          remedy: `set slowlog-log-slower-than between 0 and ${wantedMs * 1000}`,
          evidence: [{ command: 'CONFIG GET slowlog-log-slower-than', value: logged }],
        };
      },
    );
  },
};

export const forkTime: RedisCheck = {
  id: 'R14',
  title: 'fork time',
  severity: 'med',
  reads: ['INFO latest_fork_usec, total_forks'],
  why: 'the server does not respond while it forks for a snapshot or rewrite',
  fix: 'disable transparent huge pages, reduce the data per server, or take snapshots on a replica',
  thresholds: [maxPause],
  judge: (facts, limits) => {
    const forks = info(facts, 'total_forks');
    if (forks.answer.kind !== 'unknown' && forks.answer.value === '0') {
      return notApplicable('no fork since the server started, or since CONFIG RESETSTAT');
    }
    const wantedMs = longestPauseMs(limits);
    return judgeBy([whole(info(facts, 'latest_fork_usec'))], ([micros = '']) => ({
      ok: Number(micros) / 1000 <= wantedMs,
      found: `the latest fork took ${formatDuration(Number(micros) / 1000)}`,
      wanted: `at most ${pauseWords(limits)}`,
    }));
  },
};

export const idleConnections: RedisCheck = {
  id: 'R20',
  title: 'idle and dead connections',
  severity: 'low',
  reads: ['CONFIG GET timeout, tcp-keepalive'],
  why: 'a timeout shorter than the lease disconnects active holders; without keepalive, dead holders appear connected',
  fix: 'set timeout to 0 or above the lease, and tcp-keepalive to 300 or less',
  judge: (facts, { leaseMs }) =>
    judgeBy(
      [whole(setting(facts, 'timeout')), whole(setting(facts, 'tcp-keepalive'))],
      ([timeoutS = '', keepaliveS = '']) => ({
        ok: (timeoutS === '0' || Number(timeoutS) * 1000 > leaseMs) && keepaliveS !== '0',
        found: `timeout ${timeoutS} s, tcp-keepalive ${keepaliveS} s`,
        wanted: `timeout 0 or over ${formatDuration(leaseMs)}, tcp-keepalive not 0`,
      }),
    ),
};
