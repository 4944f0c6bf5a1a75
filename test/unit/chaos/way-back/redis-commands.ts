/** The replies of the simulated Redis servers and sentinels. A command that is not listed fails the test. */
import {
  addressPort,
  found,
  lastSlot,
  sentinelPorts,
  type Server,
  type SimulatedCluster,
} from './cluster.ts';

export const host = '127.0.0.1';

export type Reply = string | number | null | Error | Reply[];

const refusal = (message: string) => Object.assign(new Error(message), { name: 'ReplyError' });

/** Undefined for a sentinel. */
export function serverAt(cluster: SimulatedCluster, port: number): Server | undefined {
  cluster.catchUp();
  if (port === addressPort) return found(cluster.shards[0]).primary;
  return cluster.servers.find((one) => one.port === port);
}

export function replyTo(cluster: SimulatedCluster, port: number, command: string[]): Reply {
  const server = serverAt(cluster, port);
  if (server === undefined) return sentinelReply(cluster, port, command);
  const [name = '', first = '', ...rest] = command;
  if (['GET', 'EXISTS', 'SET', 'DEL', 'EVAL'].includes(name))
    return keyReply(cluster, server, command);
  const replicas = cluster.replicasOf(server);
  const replies: Record<string, () => Reply> = {
    PING: () => 'PONG',
    INFO: () => info(cluster, server),
    WAIT: () => replicas.filter(({ offset }) => offset >= server.offset).length,
    CLUSTER: () => clusterReply(cluster, server, first, rest),
    CONFIG() {
      if (first === 'REWRITE') server.savedFollows = server.follows;
      else if (first !== 'GET') cluster.changedSettings.push(command.join(' '));
      return [rest[0] ?? '', String(cluster.detectionMs)];
    },
    REPLICAOF() {
      server.follow(first === 'NO' ? undefined : serverAt(cluster, Number(rest[0])));
      return 'OK';
    },
    CLIENT() {
      if (first === 'PAUSE') server.pausedUntilMs = performance.now() + Number(rest[0]);
      if (first === 'UNPAUSE') server.pausedUntilMs = 0;
      return replicas.map(({ unsentBytes }) => `flags=S omem=${unsentBytes}\n`).join('');
    },
  };
  return (replies[name] ?? unknown(command))();
}

function unknown(command: string[]): never {
  throw new RangeError(`the simulation lacks the command ${command.join(' ')}`);
}

export function isWrite([name = '']: string[]): boolean {
  return ['SET', 'DEL', 'EVAL'].includes(name);
}

function redirection(cluster: SimulatedCluster, server: Server, key: string): Error | undefined {
  if (cluster.topology !== 'cluster') return undefined;
  const slot = cluster.slotOf(key);
  const { members, primary } = cluster.shardOfSlot(slot);
  const isOwner = members.includes(server) && server.follows === undefined;
  return isOwner ? undefined : refusal(`MOVED ${slot} ${host}:${primary.port}`);
}

function keyReply(cluster: SimulatedCluster, server: Server, command: string[]): Reply {
  const [name, ...args] = command;
  const [key = '', value = '', ...flags] = name === 'EVAL' ? args.slice(2) : args;
  const moved = redirection(cluster, server, key);
  if (moved !== undefined) return moved;
  const stored = cluster.read(server, key);
  if (!isWrite(command)) return name === 'GET' ? (stored ?? null) : Number(stored !== undefined);
  if (server.follows !== undefined) return refusal('READONLY it is a replica');
  if (flags.length > 0) return refusal('ERR syntax error');
  // The only script is the probe, which writes this many bytes and leaves no key.
  if (name === 'EVAL') cluster.write(server, key, undefined, 0, Number(value));
  else cluster.write(server, key, name === 'SET' ? value : undefined);
  return 1;
}

function info(cluster: SimulatedCluster, server: Server): string {
  const { follows, before, offset, data } = server;
  const links = cluster
    .replicasOf(server)
    .map(
      (one, at) => `slave${at}:ip=${host},port=${one.port},state=online,offset=${one.offset},lag=0`,
    );
  return [
    `run_id:${server.runId}`,
    `uptime_in_seconds:${Math.floor((performance.now() - server.startedMs) / 1000)}`,
    `maxmemory:0\r\nloading:0\r\naof_enabled:${Number(cluster.reportsLogs)}`,
    'aof_last_write_status:ok',
    follows ? 'role:slave' : 'role:master',
    ...(follows ? [`master_link_status:${server.isLinked ? 'up' : 'down'}`] : []),
    ...links,
    ...(follows ? [] : cluster.staleLinks),
    `${follows ? 'slave' : 'master'}_repl_offset:${offset}`,
    `master_replid:${server.replicationId}`,
    `master_replid2:${before?.replicationId ?? '0'.repeat(40)}`,
    `second_repl_offset:${before ? before.offset + 1 : -1}`,
    '# Keyspace',
    ...(data.size > 0 ? [`db0:keys=${data.size}`] : []),
  ].join('\r\n');
}

function sentinelReply(cluster: SimulatedCluster, port: number, command: string[]): Reply {
  if (!cluster.sentinelsAnswer) return refusal('ERR the sentinel is down');
  if (command[0] === 'INFO')
    return `sentinel_tilt:${Number(performance.now() < cluster.tiltedUntilMs)}`;
  const shard = found(cluster.shards[0]);
  const { primary, members } = shard;
  const fields = (server: Server, role: string) => [
    ...['ip', host, 'port', `${server.port}`, 'runid', server.runId],
    ...['flags', server.reachesPeers ? role : `${role},s_down`],
  ];
  const replies: Record<string, () => Reply> = {
    'GET-MASTER-ADDR-BY-NAME': () => [host, `${primary.port}`],
    MASTER: () => [
      ...fields(primary, 'master'),
      ...['num-slaves', '2', 'num-other-sentinels', '2', 'quorum', '2'],
      ...['down-after-milliseconds', `${cluster.detectionMs}`],
    ],
    REPLICAS: () => members.filter((one) => one !== primary).map((one) => fields(one, 'slave')),
    SENTINELS: () =>
      sentinelPorts
        .filter((one) => one !== port)
        .map((one) => ['ip', host, 'port', `${one}`, 'runid', `${one}`, 'flags', 'sentinel']),
    FAILOVER: () => forceFailover(cluster, cluster.successorIn(shard)),
  };
  return (replies[command[1] ?? ''] ?? unknown(command))();
}

function forceFailover(cluster: SimulatedCluster, successor: Server | undefined): Reply {
  if (successor === undefined || !cluster.obeysForcedFailover) return refusal('NOGOODSLAVE none');
  cluster.promote(successor);
  return 'OK';
}

function clusterReply(
  cluster: SimulatedCluster,
  server: Server,
  name: string,
  args: string[],
): Reply {
  const isReplaced = !server.follows && cluster.shardOf(server).primary !== server;
  const isUp =
    server.reachesPeers &&
    !isReplaced &&
    cluster.shards.every(({ primary }) => primary.reachesPeers);
  const node = ({ port, nodeId }: Server) => [host, port, nodeId];
  const replies: Record<string, () => Reply> = {
    INFO: () => `cluster_state:${isUp ? 'ok' : 'fail'}`,
    MYID: () => server.nodeId,
    KEYSLOT: () => cluster.slotOf(found(args[0])),
    GETKEYSINSLOT: () => [],
    COUNTKEYSINSLOT: () => 0,
    FAILOVER: () => forceFailover(cluster, server),
    SETSLOT: () => setSlot(cluster, server, args),
    NODES: () => cluster.servers.map((one) => `${nodeLine(cluster, one, server)}\n`).join(''),
    SLOTS: () =>
      slotRanges(cluster).map(({ first, last, shard: { primary, members } }) => [
        first,
        last,
        ...[primary, ...members.filter((one) => one !== primary)].map(node),
      ]),
  };
  return (replies[name] ?? unknown(['CLUSTER', name]))();
}

function slotRanges(cluster: SimulatedCluster) {
  const moved = [...cluster.movedSlots.keys()].flatMap((slot) => [slot, slot + 1]);
  const homes = cluster.shards.map((_, at) => Math.ceil((at * (lastSlot + 1)) / 3));
  const starts = [...new Set([...homes, ...moved])].sort((a, b) => a - b);
  return starts.map((first, at) => ({
    first,
    last: (starts[at + 1] ?? lastSlot + 1) - 1,
    shard: cluster.shardOfSlot(first),
  }));
}

function slotsOf(cluster: SimulatedCluster, server: Server): string[] {
  const slots = slotRanges(cluster)
    .filter(({ shard }) => shard.primary === server)
    .map(({ first, last }) => `${first}-${last}`);
  const { slot = 0, leaving, arriving } = cluster.migration ?? {};
  const source = cluster.shardOfSlot(slot).primary;
  const destination = cluster.shards.find(({ primary }) => primary !== leaving)?.primary;
  if (leaving === server) slots.push(`[${slot}->-${destination?.nodeId}]`);
  if (arriving === server) slots.push(`[${slot}-<-${source.nodeId}]`);
  return slots;
}

function nodeLine(cluster: SimulatedCluster, server: Server, asked: Server): string {
  const { nodeId, port, follows } = server;
  const isSeen = server === asked || (server.reachesPeers && asked.reachesPeers);
  const flags = `${server === asked ? 'myself,' : ''}${follows ? 'slave' : 'master'}${isSeen ? '' : ',fail'}`;
  const slots = slotsOf(cluster, server);
  const line = `${nodeId} ${host}:${port}@0 ${flags} ${follows?.nodeId ?? '-'} 0 0 1`;
  return [line, isSeen ? 'connected' : 'disconnected', ...slots].join(' ');
}

function setSlot(cluster: SimulatedCluster, server: Server, [slot, state, id]: string[]): Reply {
  const migration = (cluster.migration ??= { slot: Number(slot) });
  if (migration.leaving === server) migration.leaving = undefined;
  if (migration.arriving === server) migration.arriving = undefined;
  if (state === 'MIGRATING') migration.leaving = server;
  if (state === 'IMPORTING') migration.arriving = server;
  const owner = cluster.servers.find(({ nodeId }) => nodeId === id);
  if (state === 'NODE') cluster.movedSlots.set(Number(slot), cluster.shardOf(found(owner)));
  return 'OK';
}
