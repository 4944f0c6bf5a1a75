/** Probes the server and the account's permissions without changing data. */
import { known, type Known, valueOf } from '../../../base/domain/known.ts';
import type { Ability, Capabilities, ServerInfo } from '../../../locks/model/server-info.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { toAbility } from '../../../locks/ability.ts';
import type { Command, RedisConnection, RequestOptions } from '../client/connection.ts';
import { infoField, infoNumber } from '../client/info.ts';
import { isCommandUnavailable, isRejection, whyUnanswered } from '../client/support.ts';
import { versionNumber } from '../../../locks/model/audit/profile.ts';
import { parseTime } from './page.ts';
import {
  lineageOf,
  linkOf,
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
  return known(
    `${valueOf(info)?.has('valkey_version') === true ? 'Valkey' : 'Redis'} ${stringToText(version.value)}`,
  );
}

function topologyOf({ info, role, mode = 'standalone' }: ServerFacts): Known<string> {
  if (info.kind === 'unknown') return info;
  if (mode !== 'sentinel' && valueOf(role) === 'replica') {
    const primary = ['master_host', 'master_port'].map((field) => info.value.get(field) ?? '?');
    return known(stringToText(`replica of ${primary.join(':')}`));
  }
  if (mode !== 'standalone') return known(stringToText(mode));
  const replicas = valueOf(infoNumber(info, 'connected_slaves'));
  if (replicas === undefined) return role;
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

/** The first version with the FAILOVER command. */
const failoverVersion = versionNumber('6.2');

function healthOf({ info, version }: ServerFacts): Known<Ability> {
  const failover = infoField(info, 'master_failover_state');
  if (failover.kind !== 'unknown' && failover.value !== 'no-failover') {
    const reason = `a failover is under way: ${stringToText(failover.value)}`;
    return known({ can: false, reason });
  }
  if (linkOf(info) === 'down') {
    return known({ can: false, reason: 'this replica is disconnected from its primary' });
  }
  const isOlder = versionNumber(valueOf(version) ?? '6.2') < failoverVersion;
  return failover.kind === 'unknown' && !isOlder ? failover : known({ can: true });
}

/** Accurate to half a round trip. For display only. */
export async function clockOffset(
  connection: RedisConnection,
  how: RequestOptions,
): Promise<Known<number>> {
  const before = Date.now();
  const [answer] = await connection.sendAll([['TIME']], how);
  const after = Date.now();
  if (answer instanceof Error && !isRejection(answer)) throw answer;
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
  const write = writable.can ? allowed(script, 'EVAL') : writable;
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
    clients: allowed(clients, 'CLIENT LIST'),
    waiters: allowed(subscribers, 'PUBSUB NUMSUB'),
  };
}

/** The command must exist and be permitted. Any other error is about the probe's arguments. */
function allowed(answer: unknown, command: string): Ability {
  const isUnavailable = answer instanceof Error && isCommandUnavailable(answer);
  return toAbility(isUnavailable ? whyUnanswered(answer, command) : undefined);
}
