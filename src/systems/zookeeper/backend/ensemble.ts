/** Queries each member's role, version and availability. */
import { unknown, type Known } from '../../../base/domain/known.ts';
import type { ServerView } from '../../../locks/model/lock.ts';
import { displayEndpoint, displayTarget, type Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { queryAdminServer } from '../client/admin-server.ts';
import { ifReadable } from '../client/errors.ts';
import { sendFourLetterWord } from '../client/four-letter-words.ts';
import { memberName } from '../client/members.ts';

export interface MemberState {
  /** `host:port`, as in the target. */
  readonly member: string;
  /** `leader`, `follower`, `observer`, `standalone`, `read-only`. */
  readonly role: Known<string>;
  readonly version: Known<string>;
  /** Set if the member is unreachable or not serving requests. */
  readonly trouble: string | undefined;
}

/** Queries each member with `srvr`, or through the AdminServer if `srvr` is not allowed. */
export function readMembers(target: Target, timeoutMs: number): Promise<readonly MemberState[]> {
  return Promise.all(target.endpoints.map((_, index) => readMember(target, index, timeoutMs)));
}

async function readMember(target: Target, index: number, timeoutMs: number): Promise<MemberState> {
  const member = memberName(target, index);
  const reply = await sendFourLetterWord(target, index, 'srvr', timeoutMs);
  if (reply.kind === 'answer') return { member, ...parseServer(reply.text), trouble: undefined };
  if (reply.kind !== 'not-allowed') {
    const gap = unknown(reply.reason);
    const verb = reply.kind === 'silent' ? 'does not answer' : 'is not serving requests';
    return { member, role: gap, version: gap, trouble: `${member} ${verb}` };
  }
  const admin = await queryAdminServer(target, index, 'server_stats', timeoutMs);
  if (admin.kind !== 'unknown') {
    return { member, ...parseServerStats(admin.value), trouble: undefined };
  }
  const gap = unknown(
    `${reply.reason}; ${admin.reason}`,
    'allow the four-letter word srvr, or enable the AdminServer (admin=PORT in the target)',
  );
  return { member, role: gap, version: gap, trouble: undefined };
}

type ServerWords = Pick<MemberState, 'role' | 'version'>;

/** Parses `srvr`. Ignores the version suffix, which may be a literal `${mvngit.commit.id}`. */
export function parseServer(text: string): ServerWords {
  return {
    role: wordOr(/^Mode: ([\w-]+)/m.exec(text)?.[1], 'srvr'),
    version: wordOr(/^Zookeeper version: (\d+(?:\.\d+)*)/m.exec(text)?.[1], 'srvr'),
  };
}

/** AdminServer `server_stats`. */
export function parseServerStats(body: Readonly<Record<string, unknown>>): ServerWords {
  const stats = body['server_stats'];
  const state =
    typeof stats === 'object' && stats !== null && 'server_state' in stats
      ? stats.server_state
      : undefined;
  const version = typeof body['version'] === 'string' ? body['version'] : '';
  return {
    role: wordOr(typeof state === 'string' ? stringToText(state) : undefined, 'server_stats'),
    version: wordOr(/^\d+(?:\.\d+)*/.exec(version)?.[0], 'server_stats'),
  };
}

function wordOr(word: string | undefined, source: string): Known<string> {
  return word === undefined
    ? unknown(`the member’s ${source} output does not include this value`)
    : { kind: 'known', value: word };
}

/** The member that serves the session, and its role. */
export async function readServerView(
  target: Target,
  session: ZooKeeperSession,
  timeoutMs: number,
): Promise<ServerView> {
  const used = session.member;
  const index = target.endpoints.findIndex(
    ({ host, port }) => host === used?.host && port === used.port,
  );
  const endpoint = used === undefined ? displayTarget(target) : displayEndpoint(used);
  if (index === -1)
    return {
      endpoint,
      role: unknown('it is not known which ensemble member this session is connected to'),
    };
  return { endpoint, role: (await readMember(target, index, timeoutMs)).role };
}

/** The number of configured members, including observers. Undefined if it cannot be read. */
export async function countMembers(session: ZooKeeperSession): Promise<number | undefined> {
  const config = await ifReadable(session.getData('/zookeeper/config'));
  // A standalone server has an empty configuration.
  return config && (config.data.toString().match(/^server\./gm)?.length ?? 1);
}
