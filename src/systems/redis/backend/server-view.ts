/**
 * Identifies the server and its role with ROLE and INFO, or with HELLO if they are denied. A
 * failover can change the role at any time.
 */
import { known, unknown, type Known, valueOf } from '../../../domain/known.ts';
import type { ServerView } from '../../../domain/lock/lock.ts';
import { stringToText } from '../../../domain/text.ts';
import type { RedisConnection, RequestOptions, Sender } from '../client/connection.ts';
import { isAclRefusal, isUnknownCommand } from '../client/errors.ts';
import { asBuffer, parsePairs, pairsOf } from '../client/replies.ts';
import { serverMode } from '../audit/facts.ts';
import type { SnapshotContext } from './snapshot.ts';

export interface ServerFacts {
  readonly role: Known<'primary' | 'replica'>;
  /** Random for each start of the server process. */
  readonly runId: Known<string>;
  /** E.g. `7.0.15`. */
  readonly version: Known<string>;
  /** `standalone`, `cluster` or `sentinel`; undefined where it is not reported. */
  readonly mode: string | undefined;
  /** The peer has neither INFO nor ROLE. */
  readonly isProxy: boolean;
  /** Fields of INFO server and replication; empty when the account may not run INFO. */
  readonly info: ReadonlyMap<string, string>;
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
  const info = new Map([...infoPairs(server), ...infoPairs(replication)]);
  const hello = info.size > 0 ? undefined : await helloPairs(sender, how);
  const reported = (ofInfo: string, ofHello: string): string | undefined =>
    info.get(ofInfo) ?? hello?.get(ofHello);
  const roleWord = firstWord(role) ?? reported('role', 'role');
  const version = info.get('valkey_version') ?? reported('redis_version', 'version');
  const runId = info.get('run_id');
  const isProxy = [server, role].every(isUnknownCommand);
  const noInfo = infoUnknown({ isProxy });
  return {
    isProxy,
    role: toRole(roleWord, isProxy),
    runId: runId === undefined ? noInfo : known(runId),
    version: version === undefined ? noInfo : known(version),
    mode: serverMode(info) ?? hello?.get('mode'),
    info,
  };
}

/** A promoted replica keeps its old primary's replication ID as `master_replid2`. Zeros mean none. */
export function lineageOf({ info }: ServerFacts): readonly string[] {
  return ['run_id', 'master_replid', 'master_replid2']
    .flatMap((field) => info.get(field) ?? [])
    .filter((id) => /[^0]/.test(id));
}

const proxyUnknown = unknown(
  'the target has no INFO or ROLE command and may be a proxy',
  'connect directly to the Redis server',
);

export function infoUnknown({ isProxy }: Pick<ServerFacts, 'isProxy'>): Known<never> {
  return isProxy ? proxyUnknown : unknown('INFO was refused', 'grant +info');
}

function toRole(word: string | undefined, isProxy: boolean): ServerFacts['role'] {
  if (word !== undefined) return known(word === 'master' ? 'primary' : 'replica');
  return isProxy ? proxyUnknown : unknown('ROLE and INFO were refused', 'grant +role');
}

export function oneNode(endpoint: string): string {
  return `this is one node of a cluster, so locks on other nodes are not shown: use redis+cluster://${endpoint}`;
}

/** Reads which database, server process and role the records of a connection come from. */
export async function contextOf(
  { connection }: { readonly connection: RedisConnection },
  signal: AbortSignal,
): Promise<SnapshotContext> {
  const facts = await readServerFacts(connection, { signal });
  const server = toServerView(connection, facts);
  return { database: connection.database, ...processOf(facts), server };
}

export function processOf({
  runId,
  info,
}: ServerFacts): Pick<SnapshotContext, 'runId' | 'uptimeMs'> {
  const uptimeS = info.get('uptime_in_seconds');
  return {
    runId: valueOf(runId),
    uptimeMs: uptimeS === undefined ? undefined : Number(uptimeS) * 1000,
  };
}

/** Builds the server view that accompanies each result. */
export function toServerView(connection: RedisConnection, facts: ServerFacts): ServerView {
  const { info, role, mode } = facts;
  const { endpoint } = connection;
  const alone = mode === 'cluster' ? { doubts: [oneNode(endpoint)] } : {};
  const host = info.get('master_host');
  if (role.kind !== 'known' || role.value !== 'replica') return { endpoint, role, ...alone };
  const port = info.get('master_port');
  const link = info.get('master_link_status');
  return {
    endpoint,
    role,
    ...alone,
    replicaOf: {
      primary:
        host === undefined ? 'unknown (grant +info)' : stringToText(`${host}:${port ?? '?'}`),
      link: link === 'down' ? 'down' : 'up',
      lastHeardS: lastHeard(info),
      lagBytes: lag(info),
    },
  };
}

function lastHeard(info: ReadonlyMap<string, string>): Known<number> {
  const downSince = Number(info.get('master_link_down_since_seconds'));
  if (info.get('master_link_status') === 'down') {
    return downSince >= 0
      ? known(downSince)
      : unknown('this replica has not connected to its primary since it started');
  }
  const seconds = Number(info.get('master_last_io_seconds_ago'));
  return seconds >= 0 ? known(seconds) : unknown('INFO was refused', 'grant +info');
}

/** Bytes received but not yet applied. A replica cannot see data that the primary has not sent. */
function lag(info: ReadonlyMap<string, string>): Known<number> {
  const received = Number(info.get('slave_read_repl_offset'));
  const applied = Number(info.get('slave_repl_offset'));
  if (info.get('master_link_status') === 'down') {
    return unknown('the replication link is down, so recent writes are missing');
  }
  if (Number.isNaN(received) || Number.isNaN(applied)) {
    return unknown('not reported by this server', 'run INFO replication on the primary');
  }
  return {
    kind: 'partial',
    value: Math.max(0, received - applied),
    reason: 'the lag includes only data that the replica has received but not yet applied',
  };
}

/** Empty if INFO is denied or missing. */
export function infoPairs(reply: unknown): Map<string, string> {
  if (reply instanceof Error) return tolerated(reply);
  return parsePairs(asBuffer(reply, 'INFO').toString(), /\r?\n/, ':');
}

async function helloPairs(
  sender: Sender,
  how: RequestOptions,
): Promise<ReadonlyMap<string, string>> {
  const [reply] = await sender.sendAll([['HELLO']], how);
  if (reply instanceof Error) return tolerated(reply);
  return pairsOf(Array.isArray(reply) ? reply : []);
}

function firstWord(reply: unknown): string | undefined {
  if (reply instanceof Error) tolerated(reply);
  return Array.isArray(reply) ? String(reply[0]) : undefined;
}

/** Ignores denied and unsupported commands, and rethrows other errors. */
function tolerated(error: Error): Map<string, string> {
  if (isAclRefusal(error) || isUnknownCommand(error)) return new Map();
  throw error;
}
