/** Collects the audit facts of one server, using only cheap read-only commands. */
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import {
  auditedSettings,
  type AuditedSetting,
  type RedisFacts,
  type SlowCommand,
} from './facts.ts';
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import { answered } from '../client/support.ts';
import { readApplication, type Sampled } from './read-application.ts';
import { readClock, watchShortLocks } from './read-clock.ts';
import { mayWrite, readFenceKeys, readUsers } from './read-rights.ts';
import type { Command, RedisConnection } from '../client/connection.ts';
import { asArray, asBuffer, asNumber, asText, parsePairs } from '../client/replies.ts';

/** The number of slow log entries to read, equal to the server's default log length. */
const slowlogEntries = 128;

/**
 * A denied command leaves its fact unknown.
 * @throws {TargetError} if the server is unreachable or is not Redis
 */
export async function readAuditFacts(
  connection: RedisConnection,
  encrypted: boolean,
  { locks, signal, application }: Sampled,
): Promise<RedisFacts> {
  const how = { signal };
  const clock = await readClock(connection, signal);
  const commands: Command[] = [
    ['INFO'],
    ['DBSIZE'],
    ['ROLE'],
    ['SLOWLOG', 'GET', slowlogEntries],
    ['ACL', 'WHOAMI'],
    ['ACL', 'GETUSER', 'default'],
    ...auditedSettings.map((name): Command => ['CONFIG', 'GET', name]),
  ];
  const at = new Date().toISOString();
  const [infoReply, keyCount, role, slowlog, whoami, defaultUser, ...config] =
    await connection.sendAll(commands, how);
  const info = answered(infoReply, 'INFO', infoFields);
  const account = answered(whoami, 'ACL WHOAMI', asText);
  return {
    kind: 'redis',
    server: connection.endpoint,
    at,
    encrypted,
    info,
    databases: usedDatabases(info, keyCount),
    settings: new Map(auditedSettings.map((name, index) => [name, settingOf(name, config[index])])),
    role: answered(role, 'ROLE', (reply, what) =>
      asText(asArray(reply, what)[0], what) === 'master' ? 'primary' : 'replica',
    ),
    slowest: answered(slowlog, 'SLOWLOG GET', slowestOf),
    openToAll: answered(defaultUser, 'ACL GETUSER default', isOpen),
    clock,
    shortLocks: await watchShortLocks(connection, locks, clock, signal),
    fenceKeys: await readFenceKeys(connection, locks, signal),
    users: await readUsers(connection, account, signal),
    ...(application === undefined
      ? {}
      : { application: await readApplication(connection, application, signal) }),
    account,
    mayWrite: await mayWrite(connection, account, locks, signal),
  };
}

export function infoFields(reply: unknown, what: string): ReadonlyMap<string, Text> {
  const pairs = parsePairs(asBuffer(reply, what).toString('latin1'), /\r?\n/, ':');
  return new Map(
    [...pairs].map(([name, value]) => [
      stringToText(name),
      bytesToText(Buffer.from(value, 'latin1')),
    ]),
  );
}

/** INFO omits empty databases, so only DBSIZE can confirm that a server without such a line has no keys. */
function usedDatabases(info: RedisFacts['info'], keyCount: unknown): RedisFacts['databases'] {
  if (info.kind === 'unknown') return info;
  const names = [...info.value.keys()].filter((field) => /^db\d+$/.test(field));
  return names.length > 0 || keyCount === 0
    ? known(names)
    : unknown('INFO does not list the databases');
}

function settingOf(name: AuditedSetting, reply: unknown): Known<Text> {
  const command = `CONFIG GET ${name}`;
  const found = answered(reply, command, (answer, what) => asArray(answer, what)[1]);
  if (found.kind === 'unknown') return found;
  return found.value === undefined
    ? unknown(`this server does not report ${name}`)
    : known(asText(found.value, command));
}

function slowestOf(reply: unknown, what: string): SlowCommand | 'none' {
  let slowest: SlowCommand | 'none' = 'none';
  const entries = asArray(reply, what);
  for (const entry of entries) {
    const [, , micros, words] = asArray(entry, what);
    const tookMs = asNumber(micros, what) / 1000;
    if (slowest !== 'none' && slowest.tookMs >= tookMs) continue;
    // Keep only the command name, because its arguments are application data.
    slowest = { name: asText(asArray(words, what)[0], what), tookMs, among: entries.length };
  }
  return slowest;
}

/** `flags` of ACL GETUSER: `on` and `nopass` together mean that no password is required. */
function isOpen(reply: unknown, what: string): boolean {
  const fields = asArray(reply, what);
  const at = fields.findIndex((field) => Buffer.isBuffer(field) && field.toString() === 'flags');
  const flags = asArray(fields[at + 1], what).map((flag) => asText(flag, what));
  return ['on', 'nopass'].every((wanted) => flags.some((flag) => flag === wanted));
}
