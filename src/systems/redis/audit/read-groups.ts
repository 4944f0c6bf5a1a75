/** Collects the audit facts of each server in a deployment, and of its topology. */
import { known, mapKnown, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import type {
  ClusterFacts,
  ClusterLine,
  ClusterNodeFacts,
  RedisNode,
  RedlockFacts,
  SentinelFacts,
  SentinelStatus,
  TopologyFacts,
} from './group-facts.ts';
import { FencepostError } from '../../../base/domain/errors.ts';
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import { answered } from '../client/support.ts';
import type { Sampled } from './read-application.ts';
import { infoFields, readAuditFacts } from './read-facts.ts';
import type { Command, RedisConnection } from '../client/connection.ts';
import { isAclRefusal, tolerated } from '../client/errors.ts';
import { asArray, asBuffer } from '../client/replies.ts';
import type { Sentinels } from '../client/sentinel.ts';
import type { FactRequest } from '../../../locks/audit/suite.ts';
import { firstGrant } from '../backend/topologies/redlock-release.ts';
import type { RedisBackend } from '../backend/types.ts';

export async function readTopologyFacts(
  { servers }: RedisBackend,
  { locks, signal, user }: FactRequest,
): Promise<TopologyFacts> {
  const { encrypted } = servers;
  const grants = 'members' in servers ? locks.flatMap(firstGrant) : locks;
  const application = user === undefined ? undefined : { user, locks: grants };
  const sampled = { locks, signal, application };
  if ('members' in servers) return readRedlockFacts(servers.members, encrypted, sampled);
  if ('cluster' in servers) {
    const { primaries } = await servers.cluster.refresh(signal);
    const nodes = primaries.map(({ endpoint }) => servers.cluster.at(endpoint));
    const facts = await readClusterFacts(nodes, encrypted, sampled);
    const all = (await servers.cluster.announced(signal)).map(({ reachable }) =>
      servers.cluster.at(reachable),
    );
    return { ...facts, standbys: await readStandbys(all, facts.nodes, encrypted, sampled) };
  }
  return servers.sentinels === undefined
    ? readAuditFacts(servers.connection, encrypted, sampled)
    : readSentinelFacts(servers.sentinels, servers.connection, encrypted, sampled);
}

/** Reads one server of a group. If it does not reply, its facts are unknown. */
async function readNode(
  connection: RedisConnection,
  encrypted: boolean,
  sampled: Sampled,
): Promise<RedisNode> {
  const { endpoint } = connection;
  try {
    const locks = sampled.locks.filter(({ server }) => server.endpoint === endpoint);
    const facts = await readAuditFacts(connection, encrypted, { ...sampled, locks });
    return { endpoint: connection.endpoint, facts: known(facts) };
  } catch (error) {
    const { message, hint } = tolerated(error);
    return { endpoint, facts: unknown(message, hint) };
  }
}

/** Reads the members that are not primaries. After a failover, they would have the primaries' fence counters. */
async function readStandbys(
  members: readonly RedisConnection[],
  primaries: readonly RedisNode[],
  encrypted: boolean,
  sampled: Sampled,
): Promise<readonly RedisNode[]> {
  const fenceKeys = known(
    primaries
      .flatMap(({ facts }) => valueOf(facts) ?? [])
      .flatMap((one) => valueOf(one.fenceKeys) ?? []),
  );
  const replicas = [...new Set(members)].filter(
    (one) => !primaries.some(({ endpoint }) => endpoint === one.endpoint),
  );
  const nodes = await Promise.all(replicas.map((one) => readNode(one, encrypted, sampled)));
  return nodes.map(({ endpoint, facts }) => ({
    endpoint,
    facts: mapKnown(facts, (own) => ({ ...own, fenceKeys, isStandby: true })),
  }));
}

function infoOf({ facts }: RedisNode): ReadonlyMap<string, Text> | undefined {
  return facts.kind === 'unknown' ? undefined : valueOf(facts.value.info);
}

/** The primary also lists its replicas, in case the account may not run SENTINEL REPLICAS. */
async function sentinelMembers(
  sentinels: Sentinels,
  primary: RedisNode,
  signal: AbortSignal,
): Promise<readonly RedisConnection[]> {
  const monitored = (await sentinels.announced(signal, true)).map(({ announced }) => announced);
  const connected = [...(infoOf(primary)?.values() ?? [])].flatMap((line) => {
    const [, host, port] = /^ip=([^,]+),port=([1-9]\d*),state=/.exec(line) ?? [];
    return host === undefined ? [] : { host, port: Number(port) };
  });
  return [...monitored, ...connected].map((one) => sentinels.serverAt(one));
}

/** @throws {TargetError} no sentinel is reachable */
async function readSentinelFacts(
  sentinels: Sentinels,
  primary: RedisConnection,
  encrypted: boolean,
  sampled: Sampled,
): Promise<SentinelFacts> {
  const { signal } = sampled;
  const at = new Date().toISOString();
  await primary.session(signal);
  const node = await readNode(primary, encrypted, sampled);
  const commands: Command[] = [
    ['SENTINEL', 'MASTER', sentinels.name],
    ['SENTINEL', 'CKQUORUM', sentinels.name],
  ];
  const members = await sentinelMembers(sentinels, node, signal);
  const replicas = await readStandbys(members, [node], encrypted, sampled);
  const reported = await sentinels.each(commands, signal);
  return {
    kind: 'redis-sentinel',
    server: primary.endpoint,
    at,
    nodes: [node],
    standbys: replicas.filter((one) => infoOf(one)?.get('slave_priority') !== '0'),
    sentinels: reported.map(({ sentinel, replies }) => ({
      sentinel,
      word:
        replies instanceof FencepostError
          ? unknown(replies.message, replies.remedy)
          : wordOf(replies),
    })),
  };
}

function wordOf([primary, quorum]: readonly unknown[]): Known<SentinelStatus> {
  return answered(primary, 'SENTINEL MASTER', (reply, what) => {
    const flat = asArray(reply, what).map((one) => asBuffer(one, what).toString());
    const field = (name: string): string => flat[flat.indexOf(name) + 1] ?? '';
    return {
      primary: stringToText(`${field('ip')}:${field('port')}`),
      quorum: Number(field('quorum')),
      others: Number(field('num-other-sentinels')),
      downAfterMs: Number(field('down-after-milliseconds')),
      ckquorum: quorumWord(quorum),
    };
  });
}

/** CKQUORUM reports a missing quorum as an error. A permission error gives unknown. */
function quorumWord(reply: unknown): Known<Text> {
  const command = 'SENTINEL CKQUORUM';
  return reply instanceof Error && !isAclRefusal(reply)
    ? known(stringToText(reply.message))
    : answered(reply, command, (word) => bytesToText(asBuffer(word, command)));
}

async function readClusterFacts(
  primaries: readonly RedisConnection[],
  encrypted: boolean,
  sampled: Sampled,
): Promise<ClusterFacts> {
  const at = new Date().toISOString();
  const nodes = await Promise.all(
    primaries.map(async (one): Promise<ClusterNodeFacts> => {
      const node = await readNode(one, encrypted, sampled);
      return { ...node, ...(await readClusterView(one, sampled.signal)) };
    }),
  );
  return { kind: 'redis-cluster', server: serversOf(nodes), at, nodes };
}

async function readClusterView(
  connection: RedisConnection,
  signal: AbortSignal,
): Promise<Pick<ClusterNodeFacts, 'info' | 'lines'>> {
  try {
    const [info, nodes] = await connection.sendAll(
      [
        ['CLUSTER', 'INFO'],
        ['CLUSTER', 'NODES'],
      ],
      { signal },
    );
    return {
      info: answered(info, 'CLUSTER INFO', infoFields),
      lines: answered(nodes, 'CLUSTER NODES', (reply, what) =>
        asBuffer(reply, what).toString().split('\n').flatMap(toLine),
      ),
    };
  } catch (error) {
    const { message, hint } = tolerated(error);
    return { info: unknown(message, hint), lines: unknown(message, hint) };
  }
}

/** `ID host:port@bus flags primary ping pong epoch link slot …`. */
function toLine(line: string): readonly ClusterLine[] {
  const [id, , flags, primary, , , , , ...slots] = line.trim().split(' ');
  if (id === undefined || flags === undefined || primary === undefined) return [];
  return [
    {
      id,
      flags: flags.split(','),
      replicaOf: primary === '-' ? undefined : primary,
      moving: slots.filter((slot) => slot.startsWith('[')),
    },
  ];
}

async function readRedlockFacts(
  members: readonly { readonly connection: RedisConnection }[],
  encrypted: boolean,
  sampled: Omit<Sampled, 'locks'>,
): Promise<RedlockFacts> {
  const at = new Date().toISOString();
  const nodes = await Promise.all(
    // A Redlock snapshot already combines the lock's state on all servers.
    members.map(({ connection }) => readNode(connection, encrypted, { ...sampled, locks: [] })),
  );
  return { kind: 'redlock', server: serversOf(nodes), at, nodes };
}

function serversOf(nodes: readonly RedisNode[]): Text {
  return stringToText(nodes.map(({ endpoint }) => endpoint).join(','));
}
