/** What the sentinels report about the primary and about each other. They are the voters of a failover. */
import type { ClusterHealth } from '../../../chaos/protocol/cluster-access.ts';
import { isMajority } from '../../../chaos/protocol/survival.ts';
import { amount } from '../../../base/domain/amount.ts';
import { known, partial } from '../../../base/domain/known.ts';
import {
  displayEndpoint,
  distinctEndpoints,
  reachableAt,
  type Endpoint,
  type Target,
} from '../../../base/domain/target.ts';
import { fieldsOf, items } from '../client/replies.ts';
import { sentinelConnection } from '../client/routing.ts';
import { primaryNameOf } from '../target.ts';
import { faultClient, replyText } from './redis-servers.ts';

type Fields = ReadonlyMap<string, string>;

/** What one sentinel reports about the primary, each replica or each peer. Empty if it does not answer. */
export async function sentinelFields(
  target: Target,
  sentinel: Endpoint,
  subject: 'MASTER' | 'REPLICAS' | 'SENTINELS',
): Promise<readonly Fields[]> {
  const connection = sentinelConnection(faultClient(target), sentinel);
  const reply = await connection.send('SENTINEL', subject, primaryNameOf(target));
  connection.close();
  if (reply.outcome !== 'ok') return [];
  return (subject === 'MASTER' ? [reply.value] : items(reply.value)).map(fieldsOf);
}

/** How long the quickest sentinel waits for a silent primary. One that does not answer is left out. */
export async function sentinelDetectionMs(target: Target): Promise<number> {
  const views = await Promise.all(
    target.endpoints.map((one) => sentinelFields(target, one, 'MASTER')),
  );
  const waitsMs = views.flat().map((view) => Number(view.get('down-after-milliseconds') ?? 0));
  return waitsMs.length === 0 ? 0 : Math.min(...waitsMs);
}

/** Whether a sentinel says that it is in TILT mode, which it enters after its process was paused. */
export async function isAnyTilted(target: Target): Promise<boolean> {
  const reports = target.endpoints.map(async (sentinel) => {
    const connection = sentinelConnection(faultClient(target), sentinel);
    const info = await replyText(connection, 'INFO', 'sentinel');
    connection.close();
    return info;
  });
  return (await Promise.all(reports)).some((info) => info.includes('sentinel_tilt:1'));
}

export function addressIn(target: Target, fields: Fields): Endpoint {
  return reachableAt(target, { host: fields.get('ip') ?? '', port: Number(fields.get('port')) });
}

function isMissed(peer: Fields): boolean {
  return /s_down|disconnected/.test(peer.get('flags') ?? '');
}

function nameOf(sentinel: Endpoint): string {
  return `sentinel ${displayEndpoint(sentinel)}`;
}

interface SentinelVoters extends Pick<ClusterHealth, 'problems' | 'voters'> {
  readonly whyNoFailover: string | undefined;
}

/** Covers the sentinels that the URL does not name. Each counts for the majority until it is forgotten. */
export async function readSentinelVoters(target: Target): Promise<SentinelVoters> {
  const views = await Promise.all(
    target.endpoints.map(async (endpoint) => {
      const [[primary], peers] = await Promise.all([
        sentinelFields(target, endpoint, 'MASTER'),
        sentinelFields(target, endpoint, 'SENTINELS'),
      ]);
      const count = 1 + Number(primary?.get('num-other-sentinels') ?? 0);
      return { endpoint, peers, count, quorum: Number(primary?.get('quorum') ?? 0) };
    }),
  );
  const { endpoint, peers, count, quorum } = views.reduce((a, b) => (b.count > a.count ? b : a));
  const missed = views.flatMap((view) => view.peers.filter(isMissed));
  const voters = [endpoint, ...peers.map((peer) => addressIn(target, peer))].map(nameOf);
  const listed = target.endpoints.map(nameOf);
  const all = [voters, listed].find(({ length }) => length >= count);
  return {
    problems: distinctEndpoints(missed.map((peer) => addressIn(target, peer))).map((one) => ({
      subject: nameOf(one),
      text: 'is down for its peers (if it was removed, run SENTINEL RESET on each of them)',
    })),
    voters: all
      ? known(all)
      : partial(
          listed,
          `there are ${count} sentinels, and SENTINEL SENTINELS does not list them`,
          'grant +sentinel|sentinels, or name every sentinel in the URL',
        ),
    whyNoFailover: views.every((view) => view.quorum > view.count)
      ? `Sentinel's quorum is ${quorum}, but it knows only ${amount(count, 'sentinel')}`
      : undefined,
  };
}

/** Adds the peers that the URL lacks, if they answer from here. */
export async function everySentinel(target: Target): Promise<readonly Endpoint[]> {
  const lists = await Promise.all(
    target.endpoints.map((one) => sentinelFields(target, one, 'SENTINELS')),
  );
  // A sentinel does not list itself, so a peer that all of them list is not in the URL.
  const isUnlisted = (peer: Fields): boolean =>
    lists.every((list) => list.some((one) => one.get('runid') === peer.get('runid')));
  const others = (lists[0] ?? []).filter(isUnlisted).map((peer) => addressIn(target, peer));
  const views = await Promise.all(others.map((one) => sentinelFields(target, one, 'MASTER')));
  return distinctEndpoints([...target.endpoints, ...others.filter((_, at) => views[at]?.[0])]);
}

/** Leaves out a sentinel that is silent, or that is cut off from most of its peers. */
export async function majoritySentinels(target: Target): Promise<readonly Endpoint[]> {
  const areConnected = await Promise.all(
    target.endpoints.map(async (sentinel) => {
      if ((await sentinelFields(target, sentinel, 'MASTER')).length === 0) return false;
      const peers = await sentinelFields(target, sentinel, 'SENTINELS');
      return isMajority(1 + peers.filter((peer) => !isMissed(peer)).length, 1 + peers.length);
    }),
  );
  return target.endpoints.filter((_, at) => areConnected[at]);
}
