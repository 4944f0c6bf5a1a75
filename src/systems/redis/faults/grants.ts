/**
 * Finds the ACL rules that a run lacks, on every server and sentinel. Redis checks the ACL before
 * the arguments, so each command is sent in a form that cannot change anything.
 */
import {
  permissionKey,
  runKeyPrefix,
  type AccountUse,
  type MissingGrant,
} from '../../../chaos/protocol/cluster-access.ts';
import { expectedError } from '../../../base/domain/errors.ts';
import {
  displayEndpoint,
  shownUser,
  type Endpoint,
  type Target,
} from '../../../base/domain/target.ts';
import type { ServerConnection } from '../client/outcomes.ts';
import { redisServers, sentinelConnection } from '../client/routing.ts';
import { fencedKeys } from '../conventions/fenced-layout.ts';
import { sentinelParams } from '../target.ts';
import { replacesPrimary } from '../../../chaos/fault-table/table.ts';
import { requireClientCommands } from './client-commands.ts';
import { missingPromotionGrants } from './sentinel-account.ts';
import { addressIn, sentinelFields } from './sentinels.ts';
import { connectionTo, faultClient } from './redis-servers.ts';

/** In a probe, `KEY` is a key of a run that does not exist, and `?` is an invalid argument. */
const probes = {
  always: ['INFO server', 'TIME'],
  clientCount: ['CLIENT SETNAME fencepost-fault', 'CLIENT LIST TYPE ?'],
  workers: [
    'SCAN ?',
    'EVAL return 1 KEY',
    'GET KEY',
    'PTTL KEY',
    'PEXPIRE KEY ?',
    'DEL KEY',
    'UNLINK KEY',
  ],
  unfenced: ['SET KEY ? ?'],
  fenced: ['INCR KEY', 'XADD KEY ? ? ?', 'XLEN KEY', 'XRANGE KEY ? ?'],
  hash: ['EXISTS KEY', 'HSET KEY ? ? ?', 'HGET KEY ?'],
  serverFault: [`EVAL return 1 ${permissionKey}`, `GET ${permissionKey}`, `PTTL ${permissionKey}`],
  witness: ['SET KEY ? ?', 'GET KEY', 'DEL KEY'],
  cluster: ['CLUSTER SLOTS', 'CLUSTER INFO'],
  sentinel: ['SENTINEL MASTER ?', 'SENTINEL GET-MASTER-ADDR-BY-NAME ?'],
} as const;

/** Any other fault only has to find the lock's primary. */
const faultProbes: Readonly<Record<string, readonly string[]>> = {
  'retry-herd': [],
  'hold-replication': ['EXISTS KEY', 'CLIENT LIST TYPE ?', 'CLIENT KILL TYPE ?'],
  partition: ['EXISTS KEY', 'SET KEY ? ?', 'EVAL return 1 KEY', 'DEL KEY', 'WAIT ? ?'],
  'kill-connections': ['CLIENT KILL TYPE ?'],
  'pause-writes': ['PING', 'CLIENT PAUSE ?', `DEL {${runKeyPrefix}probe}`],
  'migrate-slot': [
    'ASKING',
    'CLUSTER NODES',
    'CLUSTER MYID',
    'CLUSTER KEYSLOT ?',
    'CLUSTER SETSLOT ? ?',
    'CLUSTER GETKEYSINSLOT ? ?',
    'CLUSTER COUNTKEYSINSLOT ?',
    'MIGRATE ? ? ANY ? ? ?',
    'RESTORE-ASKING ANY ? ? ?',
    'SELECT ?',
  ],
};

const absentKey = `${runKeyPrefix}probe`;
const keyPatterns: Readonly<Record<string, string>> = {
  [absentKey]: `~${runKeyPrefix}*`,
  [fencedKeys(absentKey).lock]: `~fencepost:{${runKeyPrefix}*`,
  [`{${absentKey}}`]: `~{${runKeyPrefix}*`,
  [permissionKey]: `~${permissionKey}`,
  ANY: '~*',
};

export async function missingGrants(
  target: Target,
  use: AccountUse,
): Promise<readonly MissingGrant[]> {
  const user = shownUser(target) ?? 'default';
  const sentinels = target.kind === 'redis-sentinel' ? target.endpoints : [];
  const servers = new Map(
    (await dataServers(target, use)).map((one) => [displayEndpoint(one), one]),
  );
  for (const sentinel of sentinels) servers.delete(displayEndpoint(sentinel));
  for (const server of servers.values()) await requireClientCommands(target, server, use.faults);
  const onServers = [...servers.values()].map((one) => connectionTo(target, one));
  const onSentinels = sentinels.map((one) => sentinelConnection(faultClient(target), one));
  const [serverRules, sentinelRules] = await Promise.all([
    missingRules(onServers, serverProbes(target, use)),
    missingRules(onSentinels, sentinelProbes(use)),
  ]);
  // Worker faults alone can do without the list of replicas.
  const isEnough = use.faults.length === 0 && sentinelRules.join() === '+sentinel|replicas';
  const needsPromotion = sentinels.length > 0 && use.faults.some(replacesPrimary);
  return [
    ...(needsPromotion ? await missingPromotionGrants(target, [...servers.values()]) : []),
    ...grant('Redis server', user, serverRules),
    ...grant(
      'sentinel',
      target.options[sentinelParams.user] ?? user,
      isEnough ? [] : sentinelRules,
    ),
  ];
}

function grant(server: string, user: string, rules: readonly string[]): readonly MissingGrant[] {
  if (rules.length === 0) return [];
  const place = `on every ${server}, and in its configuration, so that a restart keeps it`;
  return [{ place, command: `ACL SETUSER ${user} ${rules.join(' ')}` }];
}

/** Uses every way to find them, because the account may lack the permission for some. */
async function dataServers(
  target: Target,
  { configured }: AccountUse,
): Promise<readonly Endpoint[]> {
  if (target.kind === 'redis' || target.kind === 'redlock')
    return [...target.endpoints, ...configured];
  const announced = await redisServers(faultClient(target)).catch(expectedError);
  if (!(announced instanceof Error))
    return [...announced.map(({ reachable }) => reachable), ...configured];
  const views =
    target.kind === 'redis-sentinel'
      ? await sentinelFields(target, target.endpoints[0], 'MASTER')
      : [];
  const named = views.map((view) => addressIn(target, view));
  return [...target.endpoints, ...named, ...configured];
}

function serverProbes({ kind }: Target, use: AccountUse): readonly string[] {
  const { protocols, faults } = use;
  return [
    ...probes.always,
    ...(use.countsClients ? probes.clientCount : []),
    ...protocols.flatMap(protocolProbes),
    ...faults.flatMap((fault) => [
      ...probes.serverFault,
      ...probes.witness,
      ...(faultProbes[fault] ?? ['EXISTS KEY']),
    ]),
    ...(kind === 'redis-cluster' ? [...probes.cluster, ...failoverProbes('CLUSTER', use)] : []),
  ].map((probe) => probe.replace(/\bKEY\b/, absentKey));
}

function protocolProbes(id: string): readonly string[] {
  const onFencedKey = (all: readonly string[]): readonly string[] =>
    all.map((probe) => probe.replace('KEY', fencedKeys(absentKey).lock));
  const isFenced = id.endsWith('-fenced');
  const isHash = isFenced && id.startsWith('redis-');
  return [
    ...(isHash
      ? onFencedKey([...probes.workers, ...probes.hash])
      : [...probes.workers, ...probes.unfenced]),
    ...(isFenced ? onFencedKey(probes.fenced) : []),
    ...(id.includes('-wait') ? ['WAIT ? ?'] : []),
  ];
}

function sentinelProbes(use: AccountUse): readonly string[] {
  const kills = use.faults.includes('kill-connections') ? ['CLIENT KILL TYPE ?'] : [];
  return [
    ...probes.sentinel,
    ...(use.countsClients ? probes.clientCount : []),
    'SENTINEL REPLICAS ?',
    ...kills,
    ...failoverProbes('SENTINEL', use),
  ];
}

function failoverProbes(
  command: string,
  { faults, hasFailoverCommand }: AccountUse,
): readonly string[] {
  return faults.includes('failover') && !hasFailoverCommand ? [`${command} FAILOVER ?`] : [];
}

/** Closes the connections. */
async function missingRules(
  connections: readonly ServerConnection[],
  all: readonly string[],
): Promise<readonly string[]> {
  const rules = new Set<string>();
  await Promise.all(
    connections.map(async (connection) => {
      const isOpen = (await connection.open()) === undefined;
      const distinct = [...new Set(isOpen ? all : [])].map((probe) => probe.split(' '));
      // A refused command hides whether its key is allowed, so a pattern needs one probe that passes.
      const unproven = new Set(distinct.flatMap((words) => patternOf(words) ?? []));
      for (const words of distinct) {
        const rule = await missingRule(connection, words);
        if (rule === undefined) unproven.delete(patternOf(words) ?? '');
        else rules.add(rule);
      }
      for (const pattern of unproven) rules.add(pattern);
      connection.close();
    }),
  );
  return [...rules].sort();
}

function patternOf(words: readonly string[]): string | undefined {
  return words.map((word) => keyPatterns[word]).find(Boolean);
}

async function missingRule(
  connection: ServerConnection,
  [name = '', ...args]: readonly string[],
): Promise<string | undefined> {
  if (name === 'INCR') return (await mayIncrement(connection, args)) ? undefined : '+incr';
  const reply = await connection.send(name, ...args);
  if (reply.outcome !== 'fail' || reply.code !== 'NOPERM') return undefined;
  if (reply.detail?.includes('to access') === true) return patternOf(args);
  const hasSubcommand = ['CLIENT', 'CLUSTER', 'SENTINEL'].includes(name);
  return `+${hasSubcommand ? `${name}|${args[0] ?? ''}` : name}`.toLowerCase();
}

/** INCR has no invalid form, so a script asks. Before Redis 7 it cannot, and the run shows the answer. */
async function mayIncrement(
  connection: ServerConnection,
  args: readonly string[],
): Promise<boolean> {
  const script = "return redis.acl_check_cmd('INCR', ARGV[1]) and 1 or 0";
  const reply = await connection.send('EVAL', script, 0, ...args);
  return reply.outcome === 'ok' ? reply.value === 1n : reply.code !== 'NOPERM';
}
