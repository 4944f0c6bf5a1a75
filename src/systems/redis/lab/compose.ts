/** Redis, Valkey and Sentinel in a Compose file, as the official and the Bitnami images configure them. */
import { isIP } from 'node:net';
import { PermissionError } from '../../../base/domain/errors.ts';
import type { Endpoint } from '../../../base/domain/target.ts';
import {
  captures,
  type ComposeRole,
  type ComposeSupport,
  type ServerAnswer,
  type ServerHints,
  type ServiceSettings,
} from '../../../chaos/lab/compose/support.ts';
import type { ServerConnection } from '../client/outcomes.ts';
import { fieldsOf, items, parsePairs } from '../client/replies.ts';
import { replyText, withServer } from '../faults/redis-servers.ts';
import { redisSchemes, sentinelParams } from '../target.ts';

export const composeSupport: ComposeSupport = {
  schemes: redisSchemes,
  kindByRole: { sentinel: 'redis-sentinel', node: 'redis-cluster' },
  independentKind: 'redlock',
  products: /redis|valkey|keydb/,
  serverProgram: /(?:redis|valkey|keydb|redis-stack)-(?:server|sentinel)/,
  clientProgram: /(?:redis|valkey|keydb)-(?:cli|benchmark)/,
  configuresServers:
    /--cluster\s+create|redis-trib|-cli\b.*\b(?:cluster meet|acl setuser|config set|replicaof|slaveof)\b/i,
  otherPorts: [8001],
  sentinelOptions: sentinelParams,
  accessVariables: ({ variables }) =>
    Object.fromEntries(
      Object.entries(variables)
        .filter(([name]) => /^(?:REDIS|VALKEY)_DISABLE_COMMANDS$/.test(name))
        .map(([name, list]) => [
          name,
          list
            .split(',')
            .filter((one) => !/flushall/i.test(one))
            .join(),
        ]),
    ),
  hints,
  ask: (target) => withServer(target, target.endpoints[0], ask),
};

/** The values of a setting: in a file, in an option, or in a line that a script writes. */
function valuesOf(text: string, name: string): readonly string[] {
  const value = String.raw`"([^"\n]+)"|'([^'\n]+)'|((?:(?!\\n)[^\s"';])+)`;
  return captures(
    text,
    new RegExp(String.raw`(?:^\s*|--|["']|\\n|echo )(?:${name})[ \t]+(?:${value})`, 'gim'),
  );
}

/** The server reads only a file that its command names. An image or a script can hide that name. */
function mayReadUnnamedFiles({ image, command, unnamedFiles }: ServiceSettings): boolean {
  const runsServer =
    /(?:redis|valkey|keydb)-server\b/.test(command) ||
    (/^(?:redis|valkey)$/.test(image) && /^\s*(?:--|$)/.test(command));
  const mayNameFile = /\.conf\b|-server\s+["']?[$/]/.test(command);
  return !runsServer || mayNameFile || unnamedFiles.some((path) => path.includes('/bitnami/'));
}

function hints(service: ServiceSettings): ServerHints {
  const text = mayReadUnnamedFiles(service) ? service.text : service.namedText;
  const variables = (name: string): readonly string[] =>
    captures(text, new RegExp(`^(?:REDIS|VALKEY)_(?:${name})=(.+)`, 'gm'));
  const role = roleOf({ ...service, text });
  const isSentinel = role === 'sentinel';
  const ports = valuesOf(text, 'port').map(Number);
  const primaries = [
    ...valuesOf(text, String.raw`replicaof|slaveof|sentinel (?:monitor|known-\w+) \S+`).map(
      (value) => value.replace(/ .*/, ''),
    ),
    ...(role === 'primary' ? [] : variables('(?:MASTER|PRIMARY)_HOST')),
  ];
  const others = [
    ...captures(
      service.command,
      /-cli\b[^;|&\n]*?\s(?:-h\s+|-u\s+\S*[/@](?=[\w.-]+:\d))([\w.-]+)/g,
    ),
    ...valuesOf(text, String.raw`(?:\w+-|sentinel )announce-(?:ip|hostname)`),
    ...variables(String.raw`\w+_ANNOUNCE_(?:IP|HOSTNAME)|REPLICA_IP|NODES`).flatMap((list) =>
      list.split(/[\s,]+/),
    ),
    ...captures(captures(text, /--cluster\s+create([^;|&]*)/g).join(' '), /([\w.-]+):\d+/g),
  ];
  return {
    role,
    ports: [
      ...variables(isSentinel ? 'SENTINEL_PORT(?:_NUMBER)?' : 'PORT(?:_NUMBER)?').map(Number),
      ...ports,
      isSentinel ? 26_379 : 6379,
    ],
    peers: [...primaries, ...others].map((host) => host.replace(/:\d+$/, '')),
    stateFiles: valuesOf(text, 'cluster-config-file').map((path) => path.replace(/.*\//, '')),
    dataPaths: isSentinel
      ? []
      : [
          '/data',
          '/bitnami/redis/data',
          '/bitnami/valkey/data',
          ...valuesOf(text, 'dir').filter((path) => path.startsWith('/')),
        ],
    users: [undefined, ...valuesOf(text, 'user').filter((name) => name !== 'default')],
    passwords: [
      ...valuesOf(text, String.raw`requirepass|masterauth|primaryauth|sentinel auth-pass \S+`),
      ...captures(text, /\buser .*? ["']?>([^\s"']+)/g),
    ],
    isTlsOnly: ports.includes(0) || variables('(?:SENTINEL_)?TLS_ENABLED').includes('yes'),
  };
}

function roleOf({ image, text }: ServiceSettings): ComposeRole {
  if (
    image.includes('sentinel') ||
    /--sentinel\b|sentinel monitor|^\S*(?:redis|valkey)-sentinel |^\w+_(?:MASTER|PRIMARY)_SET=/m.test(
      text,
    )
  )
    return 'sentinel';
  if (
    image.includes('cluster') ||
    /cluster-enabled\s+["']?yes|^(?:REDIS|VALKEY)_NODES=/m.test(text)
  )
    return 'node';
  return /\b(?:replicaof|slaveof)\s|_REPLICATION_MODE=(?:slave|replica)/.test(text)
    ? 'replica'
    : 'primary';
}

async function ask(connection: ServerConnection): ReturnType<ComposeSupport['ask']> {
  const failure = await connection.open();
  if (failure?.message.includes('protected mode') === true)
    return {
      product: 'Redis',
      role: 'primary',
      problem: 'refuses other hosts; set a password, or `protected-mode no`',
    };
  if (failure !== undefined) return failure instanceof PermissionError ? 'refused' : undefined;
  const reply = await connection.send('INFO');
  if (reply.outcome !== 'ok')
    return ['NOAUTH', 'NOPERM'].includes(reply.code) ? 'refused' : undefined;
  // Line endings are escaped, as in all server text.
  const info = parsePairs(String(reply.value), /\\r\\n/, ':');
  const valkey = info.get('valkey_version');
  const product =
    valkey === undefined ? `Redis ${info.get('redis_version') ?? ''}` : `Valkey ${valkey}`;
  const mode = info.get('server_mode') ?? info.get('redis_mode');
  if (mode === 'sentinel') return { product, ...(await askSentinel(connection)) };
  const data = replicationOf(info);
  return { product, ...(mode === 'cluster' ? await askNode(connection, data) : data) };
}

type Facts = Omit<ServerAnswer, 'product'>;

function replicationOf(info: ReadonlyMap<string, string>): Facts {
  if (info.get('role') === 'master')
    return {
      role: 'primary',
      problem: info.get('loading') === '1' ? 'is loading its data' : undefined,
    };
  return {
    role: 'replica',
    follows: true,
    peers: [{ host: info.get('master_host') ?? '', port: Number(info.get('master_port')) }],
    problem:
      info.get('master_link_status') === 'up' ? undefined : 'is not connected to its primary',
  };
}

async function askSentinel(connection: ServerConnection): Promise<Facts> {
  const list = async (...args: string[]): Promise<readonly ReadonlyMap<string, string>[]> => {
    const reply = await connection.send('SENTINEL', ...args);
    return reply.outcome === 'ok' ? items(reply.value).map(fieldsOf) : [];
  };
  const [primary] = await list('MASTERS');
  if (primary === undefined) return { role: 'sentinel', problem: 'monitors no primary' };
  const [path = '', host = ''] = [primary.get('name'), primary.get('ip')];
  const replicas = await list('REPLICAS', path);
  const known = [primary, ...replicas, ...(await list('SENTINELS', path))];
  // Until a replica has reported its run ID, Sentinel cannot promote it.
  const down = known.find(
    (one) => /down|disconnected/.test(one.get('flags') ?? '') || one.get('runid') === '',
  );
  return {
    role: 'sentinel',
    path,
    knowsAll: true,
    peers: known.map((one) => ({ host: one.get('ip') ?? '', port: Number(one.get('port')) })),
    problem: down && `cannot reach ${down.get('ip') ?? ''}:${down.get('port') ?? ''}`,
    note: (await resolvesNames(connection)) || isIP(host) === 0 ? nameNote : undefined,
  };
}

const nameNote =
  'Sentinel finds servers by name. A name stops resolving when its container stops, which can delay or prevent a failover; fixed addresses avoid that';

async function resolvesNames(connection: ServerConnection): Promise<boolean> {
  return (await replyText(connection, 'SENTINEL', 'CONFIG', 'GET', 'resolve-hostnames')).endsWith(
    'yes',
  );
}

async function askNode(connection: ServerConnection, data: Facts): Promise<Facts> {
  const lines = (await replyText(connection, 'CLUSTER', 'NODES')).split('\\n').filter(Boolean);
  const node = {
    ...data,
    role: 'node',
    knowsAll: true,
    peers: lines.flatMap(addressesIn),
  } as const;
  const isUp = (await replyText(connection, 'CLUSTER', 'INFO')).includes('cluster_state:ok');
  if (!isUp && lines.length < 2)
    return {
      ...node,
      problem:
        'has joined no Cluster; a service of this file, or of a second --compose file, must run `redis-cli --cluster create`',
    };
  const hasIdleNode = lines.some((line) => /master .* connected\s*$/.test(line));
  return isUp && !hasIdleNode ? node : { ...node, problem: 'is in a Cluster that has not formed' };
}

/** `ID IP:PORT@BUS_PORT[,HOSTNAME] …` */
function addressesIn(line: string): readonly Endpoint[] {
  const [, ip = '', port, name = ''] = /^\S+ (\S*):(\d+)@\d+(?:,([^\s,]*))?/.exec(line) ?? [];
  return [ip, name].filter(Boolean).map((host) => ({ host, port: Number(port) }));
}
