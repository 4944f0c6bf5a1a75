/**
 * Identifies the server and its role with ROLE and INFO, and with HELLO for what they leave open. A
 * failover can change the role at any time.
 */
import { known, unknown, type Known, valueOf } from '../../../base/domain/known.ts';
import type { ServerView } from '../../../locks/model/lock.ts';
import { stringToText } from '../../../base/domain/text.ts';
import type { Command, RedisConnection, RequestOptions, Sender } from '../client/connection.ts';
import { isAclRefusal, redirection } from '../client/errors.ts';
import { slotOf } from '../client/hash-slot.ts';
import { infoField, infoNumber, parseInfo, type InfoReply, serverMode } from '../client/info.ts';
import { asArray, pairsOf } from '../client/replies.ts';
import { answered } from '../client/support.ts';
import type { SnapshotContext } from './snapshot.ts';

export interface ServerFacts {
  readonly role: Known<'primary' | 'replica'>;
  /** Random for each start of the server process. */
  readonly runId: Known<string>;
  /** E.g. `7.0.15`. */
  readonly version: Known<string>;
  /** `standalone`, `cluster` or `sentinel`; undefined where it is not reported. */
  readonly mode: string | undefined;
  /** The sections `server` and `replication`. */
  readonly info: InfoReply;
}

/**
 * A denied command leaves its facts unknown.
 * @throws {TargetError} `unreachable`
 */
export async function readServerFacts(sender: Sender, how: RequestOptions): Promise<ServerFacts> {
  const [server, replication, role] = await sender.sendAll(
    [['INFO', 'server'], ['INFO', 'replication'], ['ROLE']],
    how,
  );
  const info = parseInfo(server, replication);
  const own = reportedBy(info, role);
  const hello = Object.values(own).includes(undefined)
    ? await helloPairs(sender, how)
    : new Map<string, string>();
  const version = own.version ?? hello.get('version');
  return {
    role: toRole(own.role ?? hello.get('role'), [server, role].some(isAclRefusal)),
    runId: infoField(info, 'run_id'),
    version: version === undefined ? infoField(info, 'redis_version') : known(version),
    mode: own.mode ?? hello.get('mode') ?? (await modeByRedirection(sender, how)),
    info,
  };
}

function reportedBy(
  info: InfoReply,
  role: unknown,
): Record<'role' | 'version' | 'mode', string | undefined> {
  const fields = valueOf(info);
  return {
    role: valueOf(answered(role, 'ROLE', firstWord)) ?? fields?.get('role'),
    version: fields?.get('valkey_version') ?? fields?.get('redis_version'),
    mode: serverMode(fields),
  };
}

/** Only a cluster node redirects. These tags are in different thirds of the hash slots. */
async function modeByRedirection(sender: Sender, how: RequestOptions): Promise<string | undefined> {
  const probes = ['a', 'b', 'c'].map((tag): Command => ['PTTL', `fencepost:probe{${tag}}`]);
  const replies = await sender.sendAll(probes, how);
  return replies.some((reply) => redirection(reply) !== undefined) ? 'cluster' : undefined;
}

/** A promoted replica keeps its old primary's replication ID as `master_replid2`. Zeros mean none. */
export function lineageOf({ info }: ServerFacts): readonly string[] {
  return ['run_id', 'master_replid', 'master_replid2']
    .flatMap((field) => valueOf(infoField(info, field)) ?? [])
    .filter((id) => /[^0]/.test(id));
}

function toRole(word: string | undefined, isRefused: boolean): ServerFacts['role'] {
  if (word !== undefined) return known(word === 'master' ? 'primary' : 'replica');
  return isRefused
    ? unknown('this account may not read the role of the server', 'grant +role +info')
    : unknown(
        'the target does not report its role and may be a proxy',
        'connect directly to the Redis server',
      );
}

export function oneNode(endpoint: string): string {
  return `this is one node of a cluster, so locks on other nodes are not shown: use redis+cluster://${endpoint}`;
}

/** Reads which database, server process and role the records of a connection come from. */
export async function contextOf(
  { connection }: { readonly connection: RedisConnection },
  signal: AbortSignal,
): Promise<SnapshotContext> {
  const session = await connection.session(signal);
  const facts = await readServerFacts(session, { signal });
  const uptimeS = valueOf(infoNumber(facts.info, 'uptime_in_seconds'));
  return {
    database: connection.database,
    runId: valueOf(facts.runId),
    uptimeMs: uptimeS === undefined ? undefined : uptimeS * 1000,
    socketNumber: session.number,
    server: toServerView(connection, facts),
    ...(facts.mode === 'cluster' ? { slotOf } : {}),
  };
}

/** Builds the server view that accompanies each result. */
export function toServerView(connection: RedisConnection, facts: ServerFacts): ServerView {
  const { info, role, mode } = facts;
  const { endpoint } = connection;
  const alone = mode === 'cluster' ? { doubts: [oneNode(endpoint)] } : {};
  if (role.kind !== 'known' || role.value !== 'replica') return { endpoint, role, ...alone };
  const host = infoField(info, 'master_host');
  const port = valueOf(infoField(info, 'master_port')) ?? '?';
  const link = linkOf(info);
  return {
    endpoint,
    role,
    ...alone,
    replicaOf: {
      primary:
        host.kind === 'unknown'
          ? `unknown (${host.reason})`
          : stringToText(`${host.value}:${port}`),
      link,
      lastHeardS: lastHeard(info),
      lagBytes: lag(info),
    },
  };
}

export function linkOf(info: InfoReply): 'up' | 'down' | 'unknown' {
  const status = valueOf(infoField(info, 'master_link_status'));
  return status === 'up' || status === 'down' ? status : 'unknown';
}

function lastHeard(info: InfoReply): Known<number> {
  const isDown = linkOf(info) === 'down';
  const field = isDown ? 'master_link_down_since_seconds' : 'master_last_io_seconds_ago';
  const seconds = infoNumber(info, field);
  return (valueOf(seconds) ?? 0) < 0
    ? unknown('this replica has not connected to its primary since it started')
    : seconds;
}

/** Bytes received but not yet applied. A replica cannot see data that the primary has not sent. */
function lag(info: InfoReply): Known<number> {
  const received = valueOf(infoNumber(info, 'slave_read_repl_offset'));
  const applied = valueOf(infoNumber(info, 'slave_repl_offset'));
  if (linkOf(info) === 'down') {
    return unknown('the replication link is down, so recent writes are missing');
  }
  if (received === undefined || applied === undefined) {
    return unknown('not reported by this server', 'run INFO replication on the primary');
  }
  return {
    kind: 'partial',
    value: Math.max(0, received - applied),
    reason: 'the lag includes only data that the replica has received but not yet applied',
  };
}

async function helloPairs(
  sender: Sender,
  how: RequestOptions,
): Promise<ReadonlyMap<string, string>> {
  const [reply] = await sender.sendAll([['HELLO']], how);
  const flat = valueOf(answered(reply, 'HELLO', (value) => value));
  return pairsOf(Array.isArray(flat) ? flat : []);
}

function firstWord(reply: unknown, command: string): string {
  return String(asArray(reply, command)[0]);
}
