/** Probes the server and the account's permissions without changing data. */
import { known, type Known, valueOf } from '../../../domain/known.ts';
import type { Ability, Capabilities, ServerInfo } from '../../../domain/lock/server-info.ts';
import { stringToText } from '../../../domain/text.ts';
import { toAbility } from '../../../locks/ability.ts';
import type { Command, RedisConnection, RequestOptions } from '../client/connection.ts';
import { isAclRefusal, isUnknownCommand } from '../client/errors.ts';
import { parseTime } from './page.ts';
import {
  infoUnknown,
  lineageOf,
  readServerFacts,
  toServerView,
  type ServerFacts,
} from './server-view.ts';
import { scriptlessMethods } from './scriptless/availability.ts';

/** @throws {TargetError | PermissionError} if the server is unreachable or the login fails */
export async function probeServer(
  connection: RedisConnection,
  signal: AbortSignal,
): Promise<ServerInfo> {
  const how = { signal };
  const facts = await readServerFacts(connection, how);
  const server = toServerView(connection, facts);
  const writable = writableSide(facts);
  return {
    version: productOf(facts),
    topology: topologyOf(facts),
    clusterId: facts.runId,
    lineage: lineageOf(facts),
    server,
    writable,
    healthy: healthOf(facts),
    clockOffsetMs: await clockOffset(connection, how),
    capabilities: await capabilities(connection, writable, how),
  };
}

function productOf({ version, info }: ServerFacts): Known<string> {
  if (version.kind === 'unknown') return version;
  return known(`${info.has('valkey_version') ? 'Valkey' : 'Redis'} ${stringToText(version.value)}`);
}

function topologyOf({ info, isProxy, role, mode = 'standalone' }: ServerFacts): Known<string> {
  if (info.size === 0) return infoUnknown({ isProxy });
  if (mode !== 'sentinel' && valueOf(role) === 'replica') {
    const primary = `${info.get('master_host') ?? '?'}:${info.get('master_port') ?? '?'}`;
    return known(stringToText(`replica of ${primary}`));
  }
  const replicas = Number(info.get('connected_slaves') ?? 0);
  if (mode !== 'standalone') return known(stringToText(mode));
  return known(
    replicas === 0 ? 'standalone' : `primary with ${replicas} replica${replicas === 1 ? '' : 's'}`,
  );
}

function writableSide({ role }: ServerFacts): Ability {
  if (role.kind === 'unknown') return toAbility(role);
  if (role.value === 'primary') return { can: true };
  return {
    can: false,
    reason: 'this is a replica: it refuses writes',
    remedy: 'point fencepost at its primary',
  };
}

function healthOf({ info, isProxy }: ServerFacts): Known<Ability> {
  if (info.size === 0) return infoUnknown({ isProxy });
  const failover = info.get('master_failover_state') ?? 'no-failover';
  if (failover !== 'no-failover') {
    return known({ can: false, reason: `a failover is under way: ${stringToText(failover)}` });
  }
  if (info.get('master_link_status') === 'down') {
    return known({ can: false, reason: 'this replica is disconnected from its primary' });
  }
  return known({ can: true });
}

/** Accurate to half a round trip. For display only. */
export async function clockOffset(
  connection: RedisConnection,
  how: RequestOptions,
): Promise<Known<number>> {
  const before = Date.now();
  const [answer] = await connection.sendAll([['TIME']], how);
  const after = Date.now();
  if (answer instanceof Error && !isAclRefusal(answer) && !isUnknownCommand(answer)) throw answer;
  const time = parseTime(answer);
  return time.kind === 'unknown' ? time : known(Math.round(time.value - (before + after) / 2));
}

async function capabilities(
  connection: RedisConnection,
  writable: Ability,
  how: RequestOptions,
): Promise<Capabilities> {
  const commands: Command[] = [
    ['EVAL', 'return 1', 0],
    ['CLIENT', 'LIST', 'ID', '1'],
    ['PUBSUB', 'NUMSUB'],
  ];
  const [script, clients, subscribers] = await connection.sendAll(commands, how);
  const write = writable.can
    ? allowed(script, 'the server does not allow this account to run Lua scripts', '+eval')
    : writable;
  const other = writable.can && !write.can ? await scriptlessMethods(connection, how) : undefined;
  const hold = other?.transaction === true ? writable : write;
  return {
    release: other?.conditionalDelete === true ? writable : hold,
    hold,
    endSession: { can: false, reason: 'Redis locks have no session' },
    history: {
      can: false,
      reason: 'Redis stores history only for fencepost’s own fenced locks',
      remedy: 'record changes with `fencepost watch --record FILE`',
    },
    clients: allowed(clients, 'CLIENT LIST was refused', '+client|list'),
    waiters: allowed(subscribers, 'PUBSUB NUMSUB was refused', '+pubsub|numsub'),
  };
}

/** The command must exist and be permitted. Any other error is about the probe's arguments. */
function allowed(answer: unknown, reason: string, permission: string): Ability {
  if (isUnknownCommand(answer)) {
    const command = permission.slice(1).replace('|', ' ').toUpperCase();
    return {
      can: false,
      reason: `the server has no ${command} command`,
      remedy: `enable ${command} on the server`,
    };
  }
  return isAclRefusal(answer)
    ? { can: false, reason, remedy: `grant ${permission}` }
    : { can: true };
}
